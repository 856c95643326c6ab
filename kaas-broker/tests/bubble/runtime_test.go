package bubble

import (
	"fmt"
	"regexp"
	"runtime"
	"sync"
	"testing"
	"time"
)

// The load of the machine decides which thread runs a goroutine, so the thread must decide nothing.
func TestOrderDoesNotDependOnThread(t *testing.T) {
	if Inside(t, printOrder) {
		return
	}
	order := func(input string) string {
		r := Build(t).Run(t, 1, input)
		found := regexp.MustCompile(`order: .*`).Find(r.Output)
		if r.Err != nil || found == nil {
			t.Fatalf("%v\n%s", r.Err, r.Output)
		}
		return string(found)
	}
	if stay, move := order("stay"), order("move"); stay != move {
		t.Errorf("on the first thread, the %s\non another, the %s", stay, move)
	}
}

func printOrder(_ *testing.T, _ uint64, input string) {
	var work sync.WaitGroup
	work.Go(func() {
		if input == "move" {
			runtime.LockOSThread() // the thread ends with this goroutine
		}
	})
	work.Wait()
	const count = 20
	keys, ready, order := map[int]bool{}, make(chan struct{}), make(chan int, 3*count)
	close(ready)
	for i := range count {
		keys[i] = true
		time.AfterFunc(time.Second, func() { order <- i })
		select {
		case order <- 0:
		case <-ready:
			order <- 1
		}
	}
	for key := range keys {
		order <- key
	}
	text := "order:"
	for range cap(order) {
		text += fmt.Sprint(" ", <-order)
	}
	fmt.Println(text)
}
