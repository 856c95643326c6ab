package coordinator

import (
	"context"
	"errors"
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/pattern"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// TransactionDescription is a transactional id as tools show it.
type TransactionDescription struct {
	Producer   Producer
	State      txn.State
	Timeout    time.Duration
	Start      int64 // when its transaction began, ms since 1970; -1 if none has since the producer registered
	Partitions []TransactionPartition
	Groups     []string
}

// DescribeTransaction is a DescribeTransactions request for one transactional id.
//
// Errors: ErrInvalidTransactionRequest, ErrLoading, ErrNotCoordinator, ErrTransactionalIDNotFound,
// and ctx's.
func (c *Coordinator) DescribeTransaction(ctx context.Context, id string) (TransactionDescription, error) {
	t, err := c.step(ctx, id, func(t txn.Transaction, known bool, _ moment) txn.Step {
		if !known {
			return txn.Step{Refusal: ErrTransactionalIDNotFound}
		}
		return txn.Step{Next: t}
	})
	if err != nil {
		return TransactionDescription{}, err
	}
	return TransactionDescription{
		Producer: t.Producer, State: t.State, Timeout: t.Timeout, Start: t.Start,
		Partitions: slices.Clone(t.Partitions), Groups: slices.Clone(t.Groups),
	}, nil
}

// TransactionFilter says which transactional ids are asked for. Its zero value asks for all.
type TransactionFilter struct {
	States      []string // Kafka's names, as they are written; empty: any
	ProducerIDs []int64  // empty: any
	// LongerThan selects ids whose last transaction began more than this long ago (KIP-994). As in
	// Kafka, that includes ended transactions, and ids that have had none. nil: any.
	LongerThan *time.Duration
	// IDPattern is a regular expression (RE2) that must match the whole id (KIP-1152); empty: any.
	// It may have 1,024 bytes and compile to about 4,096 instructions.
	IDPattern string
}

// Limits of TransactionFilter.IDPattern. Matching takes time in proportion to the instructions.
const (
	maxIDPatternBytes = 1024
	maxIDPatternSize  = 4096
)

// idMatcher checks and compiles IDPattern.
func (f TransactionFilter) idMatcher() (func(id string) bool, error) {
	if f.IDPattern == "" {
		return func(string) bool { return true }, nil
	}
	if len(f.IDPattern) > maxIDPatternBytes {
		return nil, fmt.Errorf("%w: longer than %d bytes", consumer.ErrInvalidRegex, maxIDPatternBytes)
	}
	parsed, err := syntax.Parse(f.IDPattern, syntax.Perl)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", consumer.ErrInvalidRegex, err)
	}
	if pattern.Size(parsed, maxIDPatternSize) > maxIDPatternSize {
		return nil, fmt.Errorf("%w: more than %d instructions", consumer.ErrInvalidRegex, maxIDPatternSize)
	}
	return pattern.WholeName(f.IDPattern)
}

// TransactionList answers with the ids sorted.
type TransactionList struct {
	Transactions  []ListedTransaction
	UnknownStates []string // names in the filter that no state has
}

// ListedTransaction is one transactional id of a list.
type ListedTransaction struct {
	ID         string
	ProducerID int64
	State      txn.State
}

// ListTransactions is a ListTransactions request: the ids of the slots that are served here. Tools
// take a transaction that no broker lists for one that hangs, so that while a slot loads, or is
// lost meanwhile, there is no list.
//
// Errors: ErrLoading, consumer.ErrInvalidRegex, and ctx's.
func (c *Coordinator) ListTransactions(ctx context.Context, f TransactionFilter) (TransactionList, error) {
	arrived := time.Now()
	matches, err := f.idMatcher()
	if err != nil {
		return TransactionList{}, err
	}
	if c.isLoading() {
		return TransactionList{}, ErrLoading
	}
	served, now := c.all(), c.options.Stamp()
	lists, errs := make([][]ListedTransaction, len(served)), make([]error, len(served))
	var work sync.WaitGroup
	for i, led := range served {
		work.Go(func() { lists[i], errs[i] = led.listTransactions(ctx, f, now, arrived) })
	}
	work.Wait()
	// The pattern is matched outside the slots' locks.
	listed := slices.DeleteFunc(slices.Concat(lists...), func(t ListedTransaction) bool { return ctx.Err() != nil || !matches(t.ID) })
	if err := context.Cause(ctx); err != nil {
		return TransactionList{}, err
	}
	if err := errors.Join(errs...); err != nil {
		return TransactionList{}, ErrLoading
	}
	list := TransactionList{Transactions: listed}
	slices.SortFunc(list.Transactions, func(a, b ListedTransaction) int { return strings.Compare(a.ID, b.ID) })
	for _, name := range f.States {
		if !txn.IsStateName(name) {
			list.UnknownStates = append(list.UnknownStates, name)
		}
	}
	return list, nil
}

// isLoading reports whether a slot is this process's to serve but is not served.
func (c *Coordinator) isLoading() bool {
	for i := range c.seats {
		if s := c.seats[i].Load(); s != nil && s.led == nil && (s.failure == nil || s.failing()) {
			return true
		}
	}
	return false
}

func (l *leadership) listTransactions(ctx context.Context, f TransactionFilter, now, arrived time.Time) ([]ListedTransaction, error) {
	var list []ListedTransaction
	err := l.runAndAwaitCertain(ctx, arrived, func() {
		for id, t := range l.transactions {
			if f.wants(t.Transaction, now) {
				list = append(list, ListedTransaction{ID: id, ProducerID: t.Producer.ID, State: t.State})
			}
		}
	})
	return list, err
}

func (f TransactionFilter) wants(t txn.Transaction, now time.Time) bool {
	switch {
	case len(f.States) > 0 && !slices.Contains(f.States, t.State.String()):
		return false
	case len(f.ProducerIDs) > 0 && !slices.Contains(f.ProducerIDs, t.Producer.ID):
		return false
	case f.LongerThan != nil && now.UnixMilli()-t.Start <= f.LongerThan.Milliseconds():
		return false
	}
	return true
}
