package active_test

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func (p *process) use(volumes ...string) {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	p.volumes = volumes
}

// TestVolumeOfSomeBrokers: partitions are led by brokers that can use their volume, and stay there.
func TestVolumeOfSomeBrokers(t *testing.T) {
	play(t, 2, 3, func(t *testing.T, w *world) {
		for _, p := range w.all() {
			p.use("bulk")
		}
		id := w.addTopic("new", 12)
		w.assignments.Tell(func(d *assignment.Draft) {
			row, _ := d.Topic(id)
			next := row.Clone()
			for i := range next.Partitions {
				next.Partitions[i].Volume = "bulk"
			}
			d.Put(next)
		})
		led := func(by int32) (count int) {
			for i := range int32(12) {
				if rows(w.assignments.Current())[assignment.Key{Topic: id, Partition: i}].Leader == by {
					count++
				}
			}
			return count
		}
		time.Sleep(10 * time.Second)
		w.settle(0)
		if led(2) != 4 {
			t.Errorf("broker 2 leads %d of 12 partitions", led(2))
		}
		w.broker(2).use()
		time.Sleep(time.Second)
		w.settle(0)
		if led(2) != 0 || led(0) < 4 || led(1) < 4 {
			t.Errorf("without the volume broker 2 leads %d, the others %d and %d", led(2), led(0), led(1))
		}
		before := w.assignments.Current()
		time.Sleep(time.Minute)
		if !sameRows(before, w.assignments.Current()) {
			t.Error("partitions go on moving")
		}
		w.broker(0).use()
		w.broker(1).use()
		time.Sleep(10 * time.Second)
		w.settle(0)
		w.broker(2).use("bulk")
		time.Sleep(time.Second)
		w.settle(0)
		if led(2) != 12 {
			t.Errorf("the only broker with the volume leads %d", led(2))
		}
		w.broker(0).use("bulk")
		w.broker(1).use("bulk")
		time.Sleep(20 * time.Second)
		w.settle(0)
		w.expectEven()
	})
}
