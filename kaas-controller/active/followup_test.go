package active_test

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
)

// A full plan allocates well over 100 bytes for each partition.
func TestNewEpochOfOnePartitionNeedsNoFullPlan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const topics, partitions, reports = 100, 100, 10
		w := newWorld(t, 0, 0)
		defer w.end()
		var led []active.Led
		for slot := range int32(slots) {
			led = append(led, active.Led{Key: assignment.SlotKey(slot), Epoch: 1})
		}
		var last uuid.UUID
		for i := range topics {
			last = w.addTopic(fmt.Sprint("topic-", i), partitions)
			for p := range int32(partitions) {
				led = append(led, active.Led{Key: active.Key{Topic: last, Partition: p}, Epoch: 1})
			}
		}
		member, err := w.present().Join(active.Hello{Node: 0, Incarnation: 1})
		must.Succeed(t, err)
		report := func(led []active.Led) {
			member.Report(active.Report{Applied: w.assignments.Current().Version, Reached: true, Led: led})
			time.Sleep(time.Second)
		}
		var lists [][]active.Led
		for i := range int32(reports + 1) {
			led[len(led)-1].Epoch = 1 + i
			lists = append(lists, active.SortedLed(led))
		}
		for range 10 { // until the first step of rebalancing
			report(lists[0])
		}

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for _, list := range lists[1:] {
			report(list)
		}
		runtime.ReadMemStats(&after)
		topic, _ := w.assignments.Current().Topic(last)
		if row := topic.Partitions[partitions-1]; row.Leader != 0 || row.Epoch != 1+reports {
			t.Errorf("the partition is %+v, want leader 0 at epoch %d", row, 1+reports)
		}
		if bytes := (after.TotalAlloc - before.TotalAlloc) / reports; bytes > 20*topics*partitions {
			t.Errorf("each report allocates %d bytes beside %d partitions", bytes, topics*partitions)
		}
	})
}
