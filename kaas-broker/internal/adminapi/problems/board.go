// Package problems collects the faults of a broker that need an operator, such as a full volume or a
// damaged partition, and publishes them: in the log, to other brokers on the peer port, and to
// `kaas status` as a broker setting.
package problems

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// logInterval is how often Log looks for changes. That also starts the grace periods of the finder.
const logInterval = time.Second

// Board lists the problems of one broker. It is safe for concurrent use, and never waits for storage.
type Board struct {
	node int32

	mu    sync.Mutex
	find  func() []declare.Problem     // nil before Open
	added map[string][]declare.Problem // by source
}

// NewBoard returns an empty board for the broker with that node id.
func NewBoard(node int32) *Board { return &Board{node: node, added: map[string][]declare.Problem{}} }

// Open provides the problems that the broker finds by itself. Other brokers may ask earlier.
func (b *Board) Open(find func() []declare.Problem) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.find = find
}

// Set replaces the problems that a source outside of the broker has added.
func (b *Board) Set(source string, problems []declare.Problem) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.added[source] = slices.Clone(problems)
}

// List returns the present problems, as Merge does. A nil Board has none.
func (b *Board) List() []declare.Problem {
	if b == nil {
		return nil
	}
	b.mu.Lock()
	find, all := b.find, slices.Concat(slices.Collect(maps.Values(b.added))...)
	b.mu.Unlock()
	if find != nil {
		all = append(all, find()...)
	}
	for i := range all {
		p := &all[i]
		p.Kind, p.Broker, p.Message = cmp.Or(p.Kind, declare.OtherProblem), b.node, printable.Text(p.Message)
		p.Warning = p.Severity() == declare.SeverityWarning
	}
	return Merge(all)
}

// Merge sorts the problems of several brokers, and keeps one for each volume, partition or message.
// A problem with declare.ScopeBroker is kept for each broker that has it.
func Merge(lists ...[]declare.Problem) []declare.Problem {
	all := withoutGuesses(slices.Concat(lists...))
	slices.SortStableFunc(all, func(a, b declare.Problem) int {
		return cmp.Or(compareSubjects(a, b), cmp.Compare(a.Broker, b.Broker))
	})
	return slices.CompactFunc(all, func(a, b declare.Problem) bool {
		return compareSubjects(a, b) == 0 && (a.Broker == b.Broker || a.Kind.Class().Scope != declare.ScopeBroker)
	})
}

func compareSubjects(a, b declare.Problem) int {
	order := cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Volume, b.Volume),
		cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	if a.Kind.Class().Scope == declare.ScopeSubject {
		return order
	}
	return cmp.Or(order, cmp.Compare(a.Message, b.Message))
}

// Abridge keeps the first limit problems of each kind. The last of them counts the others.
func Abridge(all []declare.Problem, limit int) (kept []declare.Problem) {
	counts, last := map[declare.ProblemKind]int{}, map[declare.ProblemKind]int{}
	for _, p := range all {
		if counts[p.Kind]++; counts[p.Kind] <= limit {
			last[p.Kind], kept = len(kept), append(kept, p)
		}
	}
	for kind, count := range counts {
		if count > limit {
			kept[last[kind]].Message += fmt.Sprintf(" (and %d more)", count-limit)
		}
	}
	return kept
}

// Log logs each damaged partition and each added problem once, however often the broker meets it,
// until ctx ends. The other problems are logged where they are found.
func (b *Board) Log(ctx context.Context, logger zerolog.Logger) {
	// The storage engine starts at about the same time, and also visits the busy partitions each second.
	// Half an interval apart, the two do not take two cores from requests.
	select {
	case <-ctx.Done():
	case <-time.After(logInterval / 2):
	}
	tick := time.NewTicker(logInterval)
	defer tick.Stop()
	var logged map[string]bool
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		present := map[string]bool{}
		for _, p := range b.unlogged() {
			message, level := printable.Text(p.Message), zerolog.ErrorLevel
			if p.Severity() == declare.SeverityWarning {
				level = zerolog.WarnLevel
			}
			if !logged[message] && !present[message] {
				logger.WithLevel(level).Str("problem", message).Msg("a problem needs an operator")
			}
			present[message] = true
		}
		logged = present
	}
}

func (b *Board) unlogged() []declare.Problem {
	all := slices.DeleteFunc(b.List(), func(p declare.Problem) bool { return p.Kind != declare.PartitionDamaged })
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, added := range b.added {
		all = append(all, added...)
	}
	return all
}
