package simulation

import (
	"fmt"
	"maps"
	"slices"

	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// losses is what repairs excuse in one partition. The zero value excuses nothing.
type losses struct {
	repaired bool                  // so the log may have gaps
	named    []storage.OffsetRange // by the repairs
	hit      *target
}

func (r *run) losses(topic string, partition int32) losses {
	o := r.cluster.operator
	named, repaired := o.losses(partitionName{topic, partition})
	return losses{repaired, named, o.injected()}
}

func covers(r storage.OffsetRange, offset int64) bool { return r.First <= offset && offset <= r.Last }

func (l losses) names(offset int64) bool {
	return slices.ContainsFunc(l.named, func(r storage.OffsetRange) bool { return covers(r, offset) })
}

// excuses reports whether a record may be missing. A wrong bit in a segment costs one batch at most.
func (l losses) excuses(offset int64) bool {
	return l.names(offset) && (l.hit.inJournal() || covers(l.hit.offsets, offset))
}

// forget drops the repairs of a deleted topic whose name is used again.
func (o *operator) forget(topic string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.lost, func(p partitionName, _ []storage.OffsetRange) bool { return p.topic == topic })
}

// outcome says what became of the run's damage.
func (o *operator) outcome() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	if hit := o.injected(); hit != nil {
		return fmt.Sprintf("%d repairs after damage to %s", o.repairs, hit.file)
	}
	return "no damage"
}
