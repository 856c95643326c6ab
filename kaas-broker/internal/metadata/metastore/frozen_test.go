package metastore_test

import (
	"sync"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// frost is a process's view of a file system that stands still before one of its operations, as if
// the process had been frozen there.
type frost struct {
	mutex  sync.Mutex
	left   int // operations until then; negative: never
	frozen chan struct{}
	thawed chan struct{}
}

func newFrost() *frost {
	return &frost{left: -1, frozen: make(chan struct{}), thawed: make(chan struct{})}
}

func (f *frost) hook(op vfs.Op) error {
	if op.After {
		return nil
	}
	f.mutex.Lock()
	f.left--
	now := f.left == 0
	f.mutex.Unlock()
	if now {
		close(f.frozen)
		<-f.thawed
	}
	return nil
}

func (f *frost) freezeBefore(operation int) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.left = operation
}

// A process that was frozen within a change wakes up after its successor has changed the same
// topic. Whatever it then does, a third process finds what the successor has acknowledged.
func TestFrozenProcessUndoesNothing(t *testing.T) {
	testtier.Change(t)
	changes := map[string]func(p *process) error{
		"delete":    func(p *process) error { return p.remove("t") },
		"grow":      func(p *process) error { return p.grow("t", 8) },
		"configure": func(p *process) error { return p.set("t", "retention.ms", "1") },
		"create":    func(p *process) error { _, err := p.create("new", 2, nil); return err },
	}
	successors := map[string]struct {
		change     func(t *testing.T, p *process)
		partitions int32
		retention  string
	}{
		"recreates the topic": {func(t *testing.T, p *process) {
			must.Succeed(t, p.remove("t"))
			_, err := p.create("t", 3, nil)
			must.Succeed(t, err)
		}, 3, ""},
		"grows the topic": {func(t *testing.T, p *process) {
			if p.topic(t, "t").Partitions < 12 {
				must.Succeed(t, p.grow("t", 12))
			}
			must.Succeed(t, p.set("t", "retention.ms", "7"))
		}, 12, "7"},
	}
	for frozen, change := range changes {
		for successor, then := range successors {
			t.Run(frozen+", successor "+successor, func(t *testing.T) {
				operation := 1
				for ; thawAfter(t, operation, change, then.change, then.partitions, then.retention); operation++ {
				}
				t.Logf("frozen before each of %d operations", operation-1)
			})
		}
	}
}

// thawAfter plays one schedule, and reports whether the change has so many operations.
func thawAfter(t *testing.T, operation int, change func(*process) error, then func(*testing.T, *process), partitions int32, retention string) bool {
	files := vfs.NewMem(64 << 20)
	f := newFrost()
	first := start(t, faultfs.NewFault(files, f.hook))
	_, err := first.create("t", 4, nil)
	must.Succeed(t, err)
	f.freezeBefore(operation)
	ended := make(chan error, 1)
	go func() { ended <- change(first) }()
	select {
	case <-f.frozen:
	case err := <-ended:
		must.Succeed(t, err)
		f.freezeBefore(-1)
		return false
	}
	second := start(t, files)
	if _, there := second.catalog.Snapshot().ByName("t"); !there {
		_, err := second.create("t", 4, nil) // the first one's deletion was decided
		must.Succeed(t, err)
	}
	then(t, second)
	acknowledged := second.topic(t, "t")
	close(f.thawed)
	// The first has lost its claim: it may tell its client anything but success.
	if err := <-ended; err == nil {
		t.Errorf("operation %d: a replaced process answered a change", operation)
	}
	third := start(t, files)
	found := third.topic(t, "t")
	if found.ID != acknowledged.ID || found.Partitions != partitions || found.Overrides["retention.ms"] != retention {
		t.Fatalf("operation %d: told %+v, found %+v", operation, acknowledged, found)
	}
	third.leadAll(t, found)
	return true
}
