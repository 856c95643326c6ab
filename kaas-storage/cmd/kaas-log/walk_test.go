package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestWalkIsConcurrentAndReportsInOrder(t *testing.T) {
	const topics, partitions = 100, 2
	all := []string{"."}
	for topic := range topics {
		all = append(all, fmt.Sprint("./", topic))
		for partition := range partitions {
			all = append(all, fmt.Sprint("./", topic, "/", partition))
		}
	}
	errUnread := errors.New("not read")
	for _, unread := range []string{"", "./70/1"} {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			random := rand.New(rand.NewPCG(1, 2))
			var active, peak int
			examine := func(d *directory) {
				mu.Lock()
				active++
				peak = max(peak, active)
				latency := time.Duration(1+random.IntN(100)) * time.Millisecond
				mu.Unlock()
				time.Sleep(latency)
				for i := range []int{topics, partitions, 0}[strings.Count(d.at, "/")] {
					d.children = append(d.children, &directory{at: fmt.Sprint(d.at, "/", i)})
				}
				if d.at == unread {
					d.err = errUnread
				}
				mu.Lock()
				active--
				mu.Unlock()
			}
			var reported []string
			err := walk(examine, func(d *directory) { reported = append(reported, d.at) })
			want := all
			if unread != "" {
				want = all[:slices.Index(all, unread)+1]
			}
			if !slices.Equal(reported, want) || errors.Is(err, errUnread) != (unread != "") {
				t.Errorf("with %q unreadable: reported %v, and returned %v", unread, reported, err)
			}
			if peak != parallelDirs || active != 0 {
				t.Errorf("%d directories were read at once, and %d still are", peak, active)
			}
		})
	}
}
