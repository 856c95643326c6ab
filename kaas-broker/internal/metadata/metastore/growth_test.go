package metastore_test

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A change copies a few lists of pointers. The volume in memory also allocates each file, which is
// not counted.
func TestChangeOfOneTopicAllocatesLittleForTheOthers(t *testing.T) {
	const others, rounds, maxBytesPerOther = 5000, 20, 100
	p := start(t, vfs.NewMem(1<<30), func(o *metastore.Options) { o.MaxConfigBytes = func() int64 { return 1 << 20 } })
	_, err := p.assignments.Change(t.Context(), func(d *assignment.Draft) error {
		for i := range others {
			d.Put(&assignment.Topic{Name: fmt.Sprint("other.", i), ID: uuid.New(), State: assignment.Live, Partitions: make([]assignment.Partition, 2)})
		}
		return nil
	})
	must.Succeed(t, err)
	for _, c := range []struct {
		name   string
		writes int64
		change func(topic string) error
	}{
		{"create", 2, func(topic string) error {
			_, err := p.create(topic, 2, nil)
			return err
		}},
		{"alter", 1, func(topic string) error { return p.set(topic, "retention.ms", "1000") }},
	} {
		must.Succeed(t, c.change("first"))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for i := range rounds {
			must.Succeed(t, c.change(fmt.Sprint("new-", i)))
		}
		runtime.ReadMemStats(&after)
		bytes := int64(after.TotalAlloc-before.TotalAlloc)/rounds/c.writes - p.assignments.Size()
		if bytes > maxBytesPerOther*others {
			t.Errorf("%s: each write allocates %d bytes beside %d topics", c.name, bytes, others)
		}
	}
}
