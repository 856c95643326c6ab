package simulation

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// losses is what repairs excuse in one partition. The zero value excuses nothing.
type losses struct {
	repaired bool  // so the log may have gaps
	named    []gap // by the repairs
	hit      *target
}

func (r *run) losses(topic string, partition int32) losses {
	o := r.cluster.operator
	named, repaired := o.losses(partitionName{topic, partition})
	return losses{repaired, named, o.injected()}
}

func covers(r storage.OffsetRange, offset int64) bool { return r.First <= offset && offset <= r.Last }

func (l losses) names(offset int64) bool {
	return slices.ContainsFunc(l.named, func(g gap) bool { return covers(g.OffsetRange, offset) })
}

// excuses reports whether a record may be missing. A wrong bit in a segment costs one batch at most.
func (l losses) excuses(offset int64) bool {
	return l.names(offset) && (l.hit.inJournal() || covers(l.hit.offsets, offset))
}

// strands reports whether a record was unacknowledged at the power loss, and a repair has kept it
// behind a gap. The gap may be a torn write, and the producer then resends both. acknowledged is when
// the producer got its response, or zero if it got none.
func (l losses) strands(record *kgo.Record, acknowledged time.Time) bool {
	kept := slices.ContainsFunc(l.named, func(g gap) bool { return g.Last < record.Offset && record.Offset < g.logEnd })
	if !kept || l.hit.powerLoss.IsZero() {
		return false
	}
	sent := !record.Timestamp.After(l.hit.powerLoss)
	return sent && (acknowledged.IsZero() || acknowledged.After(l.hit.powerLoss))
}

// forget drops the repairs of a deleted topic whose name is used again.
func (o *operator) forget(topic string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.creations[topic]++
	maps.DeleteFunc(o.lost, func(p partitionName, _ []gap) bool { return p.topic == topic })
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
