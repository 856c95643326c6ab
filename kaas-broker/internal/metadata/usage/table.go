package usage

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// staleAfter is when a partition's files are measured although it has a leader, which then reports
// no sizes or cannot open it. A failed measurement is repeated after the same time.
const staleAfter = 3 * active.SizeInterval

// TableOptions configure a Table. All are required, except Prefixes.
type TableOptions struct {
	// Limits gets the sums.
	Limits     *Limits
	Assignment func() *assignment.Assignment
	// Prefixes is broker.Options.TopicPrefixes.
	Prefixes func() []string
	// Led returns the sizes of this broker's own partitions. A single broker sends no heartbeats.
	Led func() []active.PartitionSize
	// Measure returns the Size of a partition by its files.
	Measure func(ctx context.Context, topic *assignment.Topic, partition int32) (Size, error)
	// Full is called when the sums have changed, and a team is at its limit. It must not block.
	Full func()
}

// Table holds the last size of each limited partition, during one term of the active controller. A
// size outlasts its leader, so failovers and moves need no case of their own. It is safe for
// concurrent use.
type Table struct {
	options TableOptions
	usage   atomic.Pointer[active.Usage]

	mu     sync.Mutex
	topics map[uuid.UUID][]entry // by partition
}

type entry struct {
	size   Size
	epoch  int32 // of the last report
	source source
	// updated is the time of the last report or measurement, or else when the partition was first seen.
	updated time.Time
	failed  bool // the last measurement
}

// source says where the size of an entry comes from.
type source uint8

const (
	unknown source = iota
	reported
	measured
)

// NewTable returns a table without sizes.
func NewTable(o TableOptions) *Table { return &Table{options: o, topics: map[uuid.UUID][]entry{}} }

// Run publishes the sums, and measures the partitions that no leader reports, until ctx ends.
func (t *Table) Run(ctx context.Context) {
	var measuring sync.WaitGroup
	defer measuring.Wait()
	measuring.Go(func() { // a volume that hangs must not stop the sums
		for retry.Sleep(ctx, interval) == nil {
			t.measure(ctx)
		}
	})
	for t.Publish(); retry.Sleep(ctx, interval) == nil; {
		t.Publish()
	}
}

// Usage returns the newest sums, or nil before the first.
func (t *Table) Usage() *active.Usage { return t.usage.Load() }

// Report takes a leader's sizes. It ignores those of a leader that has been replaced.
func (t *Table) Report(sizes []active.PartitionSize) {
	a, now := t.options.Assignment(), time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, size := range sizes {
		topic, exists := a.Topic(size.Topic)
		if !exists || size.Partition < 0 || int(size.Partition) >= len(topic.Partitions) {
			continue
		}
		if e := &t.entriesLocked(topic)[size.Partition]; size.Epoch >= e.epoch {
			*e = entry{size: Size{size.Bytes, size.Padding}, epoch: size.Epoch, source: reported, updated: now}
		}
	}
}

// Size is the sum of a topic's known sizes, without padding, for which no topic is purged.
// complete is false if some are missing.
func (t *Table) Size(topic *assignment.Topic) (bytes int64, complete bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	size, complete := t.sizeLocked(topic)
	return size.Bytes - size.Padding, complete
}

func (t *Table) sizeLocked(topic *assignment.Topic) (sum Size, complete bool) {
	complete = true
	for _, e := range t.entriesLocked(topic) {
		sum, complete = Size{sum.Bytes + e.size.Bytes, sum.Padding + e.size.Padding}, complete && e.source != unknown
	}
	return sum, complete
}

func (t *Table) entriesLocked(topic *assignment.Topic) []entry {
	entries := t.topics[topic.ID]
	for len(entries) < len(topic.Partitions) {
		entries = append(entries, entry{updated: time.Now()})
		t.topics[topic.ID] = entries
	}
	return entries
}

// Publish adds the sizes up now, and applies the sums to this broker's Limits.
func (t *Table) Publish() {
	t.Report(t.options.Led())
	t.mu.Lock()
	defer t.mu.Unlock()
	sums, before := t.sumLocked(), t.usage.Load()
	changed := before == nil || !slices.Equal(before.Prefixes, sums)
	if changed {
		t.usage.Store(&active.Usage{Prefixes: sums})
	}
	t.options.Limits.Apply(t.usage.Load())
	if changed && t.options.Limits.full.Load() != nil {
		t.options.Full()
	}
}

// sumLocked also forgets the topics that no longer count.
func (t *Table) sumLocked() (all []active.PrefixUsage) {
	sums, counted := map[string]active.PrefixUsage{}, map[uuid.UUID][]entry{}
	// Soft-deleted topics may have the limit again in padding. So deleting a topic of tiny segments
	// frees its team without a purge, and repeating that cannot exhaust the inodes.
	waived := map[string]int64{}
	if t.options.Prefixes != nil {
		for _, prefix := range t.options.Prefixes() {
			if t.options.Limits.limitOf(prefix).MaxBytes > 0 {
				sums[prefix] = active.PrefixUsage{Prefix: prefix}
			}
		}
	}
	for _, topic := range t.options.Assignment().Topics() {
		limit := t.options.Limits.limitOf(topic.Name)
		if limit.Prefix == "" || limit.MaxBytes <= 0 || topic.State != assignment.Live && topic.State != assignment.SoftDeleted {
			continue
		}
		size, complete := t.sizeLocked(topic)
		if topic.State == assignment.SoftDeleted {
			free := min(size.Padding, limit.MaxBytes-waived[limit.Prefix])
			waived[limit.Prefix] += free
			size = Size{size.Bytes - free, size.Padding - free}
		}
		sum := sums[limit.Prefix]
		sums[limit.Prefix] = active.PrefixUsage{Prefix: limit.Prefix, Bytes: sum.Bytes + size.Bytes, Padding: sum.Padding + size.Padding, Partial: sum.Partial || !complete}
		counted[topic.ID] = t.topics[topic.ID]
	}
	t.topics = counted
	for _, prefix := range slices.Sorted(maps.Keys(sums)) {
		all = append(all, sums[prefix])
	}
	return all
}

// measure reads the sizes that are due, one partition at a time.
func (t *Table) measure(ctx context.Context) {
	for _, topic := range t.options.Assignment().Topics() {
		for _, partition := range t.due(topic) {
			began := time.Now()
			size, err := t.options.Measure(ctx, topic, partition)
			if ctx.Err() != nil {
				return
			}
			t.mu.Lock()
			// A report that has arrived meanwhile is at least as new.
			if entries := t.topics[topic.ID]; int(partition) < len(entries) && !entries[partition].updated.After(began) {
				e := &entries[partition]
				e.updated = time.Now()
				e.failed = err != nil
				if err == nil {
					e.size, e.source = size, measured
				}
			}
			t.mu.Unlock()
		}
	}
}

func (t *Table) due(topic *assignment.Topic) (partitions []int32) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i, e := range t.topics[topic.ID] {
		if i < len(topic.Partitions) && e.isDue(topic.State, topic.Partitions[i].Leader != assignment.NoBroker) {
			partitions = append(partitions, int32(i))
		}
	}
	return partitions
}

// isDue reports whether a partition's files must be measured. A soft-deleted topic is measured once,
// because its last heartbeat misses the last writes: a team could write and delete between two.
func (e entry) isDue(state assignment.TopicState, hasLeader bool) bool {
	stale := time.Since(e.updated) >= staleAfter
	switch {
	case state != assignment.Live && state != assignment.SoftDeleted:
		return false
	case e.failed:
		return stale
	case state == assignment.SoftDeleted:
		return e.source != measured
	case hasLeader:
		return stale
	default:
		return e.source == unknown
	}
}
