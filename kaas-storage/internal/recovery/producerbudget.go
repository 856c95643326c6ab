package recovery

import (
	"errors"
	"fmt"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// fewProducers always load, because they take less memory than their partition.
const fewProducers = 64

// ErrProducersDoNotFit is storage.ErrProducersDoNotFit.
var ErrProducersDoNotFit = errors.New("short of memory")

// ProducerBudget keeps the producers that a larger process has stored from killing a smaller one. To
// forget them could store a retry twice, so their partition waits instead. A nil budget has no limit.
type ProducerBudget struct {
	// Limit is in producers.
	Limit int

	mu      sync.Mutex
	open    int // of the open partitions
	loading int // of all reservations
}

// Count says how many producers the open partitions have now.
func (b *ProducerBudget) Count(open int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.open = open
}

// reservation is the part of a budget that one reader of a partition has.
type reservation struct {
	budget *ProducerBudget
	count  int
}

// resize leaves the reservation as it is after an error.
func (r *reservation) resize(count int) error {
	b := r.budget
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	free := b.Limit - b.open - b.loading + r.count
	if count > max(free, r.count, fewProducers) {
		return fmt.Errorf("%w: it has about %d idempotent producers or more, and only %d fit: raise the memory limit",
			ErrProducersDoNotFit, count, max(free, fewProducers))
	}
	b.loading += count - r.count
	r.count = count
	return nil
}

// end frees the reservation. If opened, its producers count as those of an open partition.
func (r *reservation) end(opened bool) {
	b := r.budget
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.loading -= r.count
	if opened {
		b.open += r.count
	}
	r.count = 0
}

// readManifest is manifest.Read, after it has reserved as many producers as the file can have.
func (r *reservation) readManifest(dir vfs.Dir, e logdir.Epoch) (*manifest.Manifest, error) {
	return manifest.ReadIf(dir, e, r.resize)
}
