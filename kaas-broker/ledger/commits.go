package ledger

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Commit is a committed offset, as OffsetFetch returns it.
type Commit struct {
	Offset int64
	// Attempt is its metadata, which [Attempts] has set.
	Attempt string
}

// Commits checks that the committed offsets of one group in one topic never go back.
//
// The exception is an attempt that its client has abandoned. As in Kafka, it can arrive on its old
// connection after a later commit. The loss of a commit would show the answered one before it.
type Commits struct {
	report func(format string, arguments ...any)

	mu       sync.Mutex
	highest  map[int32]int64
	answered map[string]int64 // the highest offset of each attempt
}

// NewCommits returns a checker that passes each violation to report.
func NewCommits(report func(format string, arguments ...any)) *Commits {
	return &Commits{report: report, highest: map[int32]int64{}, answered: map[string]int64{}}
}

// Answer records the response to an attempt, with the offsets that it has acknowledged, if any.
func (c *Commits) Answer(attempt string, acknowledged map[int32]kgo.EpochOffset) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.answered[attempt] = 0
	for partition, offset := range acknowledged {
		c.highest[partition] = max(c.highest[partition], offset.Offset)
		c.answered[attempt] = max(c.answered[attempt], offset.Offset)
	}
}

// Highest returns the highest offset of each partition that was acknowledged or fetched.
func (c *Commits) Highest() map[int32]int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.highest)
}

// Fetched checks a response to OffsetFetch. floor is what Highest returned before the request.
func (c *Commits) Fetched(floor map[int32]int64, fetched map[int32]Commit) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, partition := range slices.Sorted(maps.Keys(floor)) {
		commit := fetched[partition]
		_, answered := c.answered[commit.Attempt]
		if commit.Offset < floor[partition] && (commit.Attempt == "" || answered) {
			c.report("partition %d is committed up to %d by %q, it was %d before", partition, commit.Offset, commit.Attempt, floor[partition])
		}
	}
	for partition, commit := range fetched {
		c.highest[partition] = max(c.highest[partition], commit.Offset)
	}
}

// Forget drops the attempts that have acknowledged nothing from an offset on. It bounds the memory
// of an endless run, which then overlooks a return to one of them.
func (c *Commits) Forget(below int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.answered, func(_ string, offset int64) bool { return offset < below })
}

// Attempts gives each OffsetCommit that a member sends its own metadata, also each one that the
// client repeats by itself. Pass it to kgo.WithHooks, and Prepare to kgo.PreCommitFnContext.
type Attempts struct {
	// Member tells the members of a group apart.
	Member int

	mu       sync.Mutex
	count    int
	metadata *string // of the next attempt; the request under way points to it
	sent     string
}

// Prepare sets the metadata of a request.
func (a *Attempts) Prepare(request *kmsg.OffsetCommitRequest) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.metadata = new(a.nextLocked())
	for _, topic := range request.Topics {
		for i := range topic.Partitions {
			topic.Partitions[i].Metadata = a.metadata
		}
	}
	return nil
}

// OnBrokerWrite runs after the client has encoded a request, and before it can repeat it.
func (a *Attempts) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if key == kmsg.OffsetCommit.Int16() {
		a.sent, *a.metadata = *a.metadata, a.nextLocked()
	}
}

// Last returns the attempt that was sent last.
func (a *Attempts) Last() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.sent
}

func (a *Attempts) nextLocked() string {
	a.count++
	return fmt.Sprintf("attempt %d of member %d", a.count, a.Member)
}
