package metrics

import (
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// A file server that does not answer holds up records, and no metric.
func TestMetricsOutliveAFileServerThatHangs(t *testing.T) {
	var hangs atomic.Bool
	calls, answer := make(chan struct{}, 1), make(chan struct{})
	hook := func(vfs.Op) error {
		if hangs.Load() {
			select {
			case calls <- struct{}{}:
			default:
			}
			<-answer
		}
		return nil
	}
	m := start(t, broker.Options{WrapFS: func(fs vfs.FS) vfs.FS { return faultfs.NewFault(fs, hook) }}, "--data-dir", t.TempDir())
	defer close(answer) // before clients say goodbye
	use(m)
	before := m.collect()

	hangs.Store(true)
	producer := m.client()
	producer.Produce(t.Context(), &kgo.Record{Topic: "orders"}, nil)
	<-calls
	found := m.collect()
	for _, name := range before.names() {
		if len(found[name]) < len(before[name]) {
			t.Errorf("%s had %v, now %v", name, before[name], found[name])
		}
	}
}
