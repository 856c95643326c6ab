package producerstats

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// load is a producer at a steady rate.
type load struct {
	inFlight, partitions int
	wait, age            time.Duration
	sizes                []int // of the batches, in turn
	maxBytes             int
}

func TestAdvice(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*load)
		want   int
	}{
		"Java's defaults":       {func(*load) {}, 256 << 10},
		"compressed":            {func(l *load) { l.sizes = []int{11000, 16000, 14000} }, 256 << 10},
		"batch.size of 100000":  {func(l *load) { l.sizes = []int{99000} }, 512 << 10},
		"low max.message.bytes": {func(l *load) { l.maxBytes = 65536 }, 65536},
		"no room in the topic":  {func(l *load) { l.maxBytes = 20000 }, 0},
		"after the advice":      {func(l *load) { l.sizes = []int{261000} }, 0},
		"fast disk":             {func(l *load) { l.wait = time.Millisecond }, 0},
		"one at a time":         {func(l *load) { l.inFlight = 1 }, 256 << 10},
		"single old records":    {func(l *load) { l.inFlight, l.sizes = 1, []int{1100} }, 0},
		"single fresh records":  {func(l *load) { l.inFlight, l.age = 1, 0 }, 0},
		"no limit of five":      {func(l *load) { l.inFlight = 50 }, 0},
		"batches are not full":  {func(l *load) { l.age = 2 * time.Millisecond }, 0},
		"old, uneven batches":   {func(l *load) { l.sizes = []int{300, 9000, 2000} }, 0},
		"requests are full":     {func(l *load) { l.partitions = 60 }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			l := load{inFlight: 5, partitions: 1, wait: 17 * time.Millisecond, age: time.Second, sizes: []int{16200}, maxBytes: 1 << 20}
			c.change(&l)
			var table Table
			var meter Meter
			now := time.Now()
			for i, end := 0, now.Add(5*time.Second); now.Before(end); i++ {
				now = now.Add(l.wait / time.Duration(l.inFlight))
				size := l.sizes[i%len(l.sizes)]
				meter.Add(&table, &Request{
					Received: now, Answered: now.Add(l.wait), Bytes: size * l.partitions, Acknowledged: true,
					Largest: Batch{Bytes: size, MaxBytes: l.maxBytes, Idempotent: true, MaxTimestamp: now.Add(-l.age).UnixMilli()},
				})
			}
			got := 0
			for _, p := range table.List() {
				got += p.BatchSize
			}
			if got != c.want {
				t.Errorf("the advice is %d, want %d", got, c.want)
			}
		})
	}
}

func TestTableIsBoundedAndForgets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var table Table
		table.add(adminapi.Producer{Trait: adminapi.SmallBatches, ClientID: "slow", Seen: time.Now()})
		for i := range 1000 {
			time.Sleep(time.Millisecond)
			new(Meter).Add(&table, &Request{ClientID: strconv.Itoa(i) + strings.Repeat("é", 9000), Answered: time.Now()})
		}
		all := table.List()
		has := func(prefix string) bool {
			return slices.ContainsFunc(all, func(p adminapi.Producer) bool { return strings.HasPrefix(p.ClientID, prefix) })
		}
		if len(all) != 2*maxClients+1 || !has("slow") || !has("999é") || has("0é") || len(all[1].ClientID) > maxClientID+3 {
			t.Errorf("the table has %d entries, such as %+v", len(all), all[1])
		}
		if time.Sleep(retention + time.Second); len(table.List()) > 0 {
			t.Error("old observations are listed")
		}
	})
}

func BenchmarkAdd(b *testing.B) {
	var table Table
	var meter Meter
	r := Request{Received: time.Now(), Acknowledged: true, Largest: Batch{Bytes: 16000}}
	b.ReportAllocs()
	for b.Loop() {
		r.Answered = time.Now()
		meter.Add(&table, &r)
	}
}
