package snapshotpart

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// parallelLinks is how many partitions are linked at a time, to hide a file server's latency.
	// Request.CallsPerSecond limits the load.
	parallelLinks = 16
	// linkSlice is for how long one call starts further links.
	linkSlice = time.Second
)

// part is this broker's share of one attempt.
type part struct {
	options     Options
	attempt     Attempt
	leaderships []ownership.Leadership
	byPartition map[*storage.Partition]*ownership.Leadership
	snapshot    *storage.Snapshot

	mu          sync.Mutex                       // never held across a file call
	next        int                              // of leaderships, the first whose link has not begun
	linked      map[string][]snapshots.Partition // by volume
	remote      map[string]bool                  // topics with records that are only in remote storage
	directories map[string]*snapshots.Attempt    // by volume; nil after close
}

func freezePart(o Options, r Request) *part {
	p := &part{
		options: o, attempt: r.Attempt, leaderships: o.Partitions.Leaderships(),
		linked: map[string][]snapshots.Partition{}, directories: map[string]*snapshots.Attempt{}, remote: map[string]bool{},
	}
	if r.Only != uuid.Nil {
		p.leaderships = slices.DeleteFunc(p.leaderships, func(l ownership.Leadership) bool { return !l.Key.IsSlot() && l.Key.Topic != r.Only })
	}
	p.byPartition = make(map[*storage.Partition]*ownership.Leadership, len(p.leaderships))
	partitions := make([]*storage.Partition, len(p.leaderships))
	for i, l := range p.leaderships {
		partitions[i], p.byPartition[l.Partition] = l.Partition, &p.leaderships[i]
	}
	p.snapshot = o.Engine.Hold(partitions, storage.SnapshotOptions{Dir: p.makeDir, MaxHold: MaxFreeze, CallsPerSecond: r.CallsPerSecond})
	return p
}

func entryOf(l *ownership.Leadership) snapshots.Partition {
	return snapshots.Partition{
		Topic: cmp.Or(l.Topic, snapshots.CoordinatorTopic), TopicID: l.Key.Topic, Index: l.Key.Partition, Epoch: l.Partition.Epoch(),
	}
}

func (p *part) makeDir(partition *storage.Partition) (vfs.Dir, error) {
	l := p.byPartition[partition]
	directory, err := p.directory(l.Location.Volume)
	if err != nil {
		return nil, err
	}
	return directory.MakePartitionDir(entryOf(l))
}

// directory returns the attempt's directory on a volume, which stays open until close.
func (p *part) directory(volume string) (*snapshots.Attempt, error) {
	p.mu.Lock()
	known := p.directories[volume]
	p.mu.Unlock()
	if known != nil {
		return known, nil
	}
	opened, err := p.open(volume)
	if err != nil {
		return nil, fmt.Errorf("volume %s: %w", volume, err)
	}
	p.mu.Lock()
	known = p.directories[volume]
	if known == nil && p.directories != nil {
		p.directories[volume] = opened
		p.mu.Unlock()
		return opened, nil
	}
	p.mu.Unlock()
	_ = opened.Close()
	if known == nil {
		return nil, errNoAttempt
	}
	return known, nil
}

func (p *part) open(volume string) (*snapshots.Attempt, error) {
	v, err := p.options.Volume(volume)
	if err != nil {
		return nil, err
	}
	root, err := v.OpenDir(".")
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return snapshots.OpenAttempt(root, p.attempt.ID)
}

// link continues where the previous call has stopped. The controller ends the attempt after an error,
// and never makes two calls at once.
func (p *part) link(ctx context.Context, skip []assignment.Key) (Response, error) {
	skipped := make(map[assignment.Key]bool, len(skip))
	for _, k := range skip {
		skipped[k] = true
	}
	workers, linking := errgroup.WithContext(ctx)
	began := time.Now()
	for range parallelLinks {
		workers.Go(func() (err error) {
			for err == nil && time.Since(began) < linkSlice {
				l := p.takeNext()
				if l == nil {
					break
				}
				if !skipped[l.Key] {
					err = p.linkOne(linking, l)
				}
			}
			return err
		})
	}
	if err := workers.Wait(); err != nil {
		return Response{}, err
	}
	r := p.progress()
	if !r.Done {
		return r, nil
	}
	parts := map[string]snapshots.File{}
	if err := (vfs.BoundedCall{}).Run(ctx, func() error { return p.writeParts(parts) }); err != nil {
		return Response{}, err
	}
	r.Parts, r.RemoteTopics = parts, slices.Sorted(maps.Keys(p.remote))
	return r, nil
}

// takeNext returns nil when the links of all leaderships have begun.
func (p *part) takeNext() *ownership.Leadership {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.next == len(p.leaderships) {
		return nil
	}
	p.next++
	return &p.leaderships[p.next-1]
}

func (p *part) linkOne(ctx context.Context, l *ownership.Leadership) error {
	result, err := p.snapshot.Link(ctx, l.Partition)
	if err != nil {
		return err
	}
	entry := entryOf(l)
	for _, file := range result.Files {
		entry.Files = append(entry.Files, snapshots.File(file))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.linked[l.Location.Volume] = append(p.linked[l.Location.Volume], entry)
	if result.LocalStart > result.LogStart {
		p.remote[l.Topic] = true
	}
	return nil
}

func (p *part) progress() Response {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := Response{Done: p.next == len(p.leaderships)}
	for _, partitions := range p.linked {
		r.Linked += len(partitions)
		for _, partition := range partitions {
			for _, file := range partition.Files {
				r.Bytes += file.Size
			}
		}
	}
	return r
}

// writeParts runs after the last link, so linked no longer changes.
func (p *part) writeParts(into map[string]snapshots.File) error {
	for volume, partitions := range p.linked {
		slices.SortFunc(partitions, func(a, b snapshots.Partition) int {
			return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Index, b.Index))
		})
		directory, err := p.directory(volume)
		if err != nil {
			return err
		}
		if into[volume], err = directory.WritePart(p.options.Node, partitions); err != nil {
			return fmt.Errorf("volume %s: %w", volume, err)
		}
	}
	return nil
}

// close closes the directories. p may be nil.
func (p *part) close() {
	if p == nil {
		return
	}
	p.mu.Lock()
	directories := p.directories
	p.directories = nil
	p.mu.Unlock()
	for _, directory := range directories {
		_ = directory.Close()
	}
}
