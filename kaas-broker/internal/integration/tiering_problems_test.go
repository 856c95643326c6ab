package integration_test

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// expectFailure checks /healthz and what kaas status gets. The text has object keys, so it must be
// marked with its topic for the ACLs.
func (b *drilled) expectFailure(topic, text string) {
	b.Helper()
	problems, _ := b.broker.ClusterProblems(b.Context())
	if len(problems) != 1 || problems[0].Topic != topic || !strings.Contains(problems[0].Message, text) {
		b.Errorf("want %q, got the problems %+v", text, problems)
	}
	if got := b.broker.Report().RemoteStorageError; !strings.Contains(got, text) {
		b.Errorf("want %q, got the error %q", text, got)
	}
}

func (b *drilled) expectNoFailure() {
	b.Helper()
	if r := b.broker.Report(); len(r.Problems) > 0 || r.RemoteStorageError != "" {
		b.Errorf("problems %q, error %q", r.Problems, r.RemoteStorageError)
	}
}

func TestDamagedObjectIsReported(t *testing.T) {
	runDrill(t, func(d *drill) {
		counted := &counts{sums: map[string]int64{}}
		d.metrics = counted
		b := d.start(vfs.NewMem(0), d.store)
		for _, topic := range []string{"flipped", "truncated", "missing"} {
			b.create(topic, 1)
			b.tier(topic, 0, "a")
			uploaded := make(chan remotetest.Op, 1)
			d.store.Set(func(_ context.Context, op remotetest.Op) error {
				if op.Kind == remotetest.Put && op.After && len(op.Data) > 0 {
					uploaded <- op
				}
				return nil
			})
			b.tier(topic, 0, "b")
			d.store.Set(nil)
			put := <-uploaded
			key, whole := put.Key, put.Data
			must.Succeed(d.T, d.store.Delete(d.Context(), key))
			if data := map[string][]byte{"flipped": append([]byte{1}, whole[1:]...), "truncated": whole[:len(whole)-1]}[topic]; data != nil {
				must.Succeed(d.T, d.store.Put(d.Context(), key, remote.Bytes(data)))
			}

			const series = "kaas.storage.remote.requests get damaged"
			before := counted.of(series)[series]
			d.expect("the records", b.read(topic), []string{topic + "-0@0 a"})
			b.expectFailure(topic, topic+"-0: offset 1")
			if counted.of(series)[series] == before {
				d.Errorf("%s is not counted", topic)
			}

			switch topic {
			case "flipped":
				must.Succeed(d.T, d.store.Put(d.Context(), key, remote.Bytes(whole)))
				b.read(topic)
			case "truncated":
				b.deleteRecords(topic, 2)
			default: // it is no longer read
				time.Sleep(6 * time.Minute)
			}
			b.expectNoFailure()
		}
	})
}

func TestFailingUploadsAreReported(t *testing.T) {
	runDrill(t, func(d *drill) {
		metrics := &gauges{}
		d.metrics = metrics
		expectGauges := func(want string) {
			d.Helper()
			const prefix = "kaas.storage.remote."
			if got := fmt.Sprint(metrics.read(prefix+"size"), metrics.read(prefix+"copy.lag"), metrics.read(prefix+"owner")); got != want {
				d.Errorf("size, lag and owner are %s, want %s", got, want)
			}
		}
		b := d.start(vfs.NewMem(0), d.store)
		expectGauges("map[] map[] map[]")
		b.create("t", 2)
		b.tier("t", 0, "a")
		d.store.Set(func(_ context.Context, op remotetest.Op) error {
			if op.Kind == remotetest.Put && len(op.Data) > 0 { // tokens still fit
				return syscall.ENOSPC
			}
			return nil
		})
		b.write("t", 0, "b")
		b.write("t", 1, "c")
		time.Sleep(2 * time.Minute)
		b.expectFailure("t", "no space left")
		expectGauges("map[t:69] map[t:138] map[:1]")

		d.store.Set(nil)
		time.Sleep(2 * time.Minute)
		b.expectNoFailure()
		d.store.Set(remotetest.Hang)
		time.Sleep(3 * time.Minute)
		expectGauges("map[t:207] map[t:0] map[:0]")
	})
}
