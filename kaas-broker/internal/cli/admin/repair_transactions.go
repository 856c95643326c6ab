package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// RepairedTransaction is a transaction in one partition that a repair aborts, or has to leave open.
type RepairedTransaction struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	ProducerID  int64  `json:"producerId"`
	FirstOffset int64  `json:"firstOffset"`               // -1 if only its coordinator has named it
	ID          string `json:"transactionalId,omitempty"` // empty if no coordinator lists the producer
	Done        bool   `json:"done"`                      // it is aborted in this partition
	// Fenced says that the producer had a transaction open there, which was aborted as a whole.
	Fenced bool `json:"fenced"`
}

const (
	// fencingTimeout is longer than the backoff with which a broker reopens a coordinator
	// partition.
	fencingTimeout = 45 * time.Second
	// searchTimeout is the part of it for partitions without a leader, which may be damaged too.
	searchTimeout = 10 * time.Second
)

// addTransactions merges what the broker has found in the log with what the coordinators have told
// it.
func (r *Repair) addTransactions(report *adminapi.RepairReport) {
	entry := func(list *[]RepairedTransaction, producerID int64) *RepairedTransaction {
		i := slices.IndexFunc(*list, func(t RepairedTransaction) bool { return t.ProducerID == producerID })
		if i < 0 {
			i, *list = len(*list), append(*list, RepairedTransaction{Topic: r.Topic, Partition: r.Partition, ProducerID: producerID, FirstOffset: -1})
		}
		return &(*list)[i]
	}
	for _, t := range report.Aborted {
		r.Aborted = append(r.Aborted, RepairedTransaction{
			Topic: r.Topic, Partition: r.Partition, ProducerID: t.ProducerID, FirstOffset: t.FirstOffset, Done: r.Done,
		})
	}
	for _, producerID := range report.Committed {
		entry(&r.Committed, producerID)
	}
	for _, t := range report.Unfinished {
		if t.Committed {
			entry(&r.Committed, t.ProducerID).ID = t.ID
		} else {
			aborted := entry(&r.Aborted, t.ProducerID)
			aborted.ID, aborted.Done, aborted.Fenced = t.ID, r.Done, t.Fenced
		}
	}
}

// repairFencing finds the transactional ids of the transactions that repairs have broken. It also
// fences the producers that the broker has not: those of a loss after the repair's plan.
type repairFencing struct {
	client     *Client
	all        *Repairs
	fenced     []Transaction // as they were before; a later repair may concern them too
	listFailed bool
}

// fenceBroken adds the transactional ids to the repairs, and fences the producers whose open
// transactions they have broken. It fences none for a dry run.
func (f *repairFencing) fenceBroken(ctx context.Context, repairs []Repair) {
	if !slices.ContainsFunc(repairs, func(r Repair) bool { return (len(r.Aborted) > 0 || r.Loses()) && r.Topic != declare.CoordinatorTopic }) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, fencingTimeout)
	defer cancel()
	listed, err := f.client.listForRepair(ctx)
	f.all.note("find the open transactions, which must not commit if they have lost records", err)
	f.listFailed = err != nil
	var open []Transaction
	for _, summary := range listed {
		if summary.State != stateOngoing {
			continue
		}
		t, err := f.client.transaction(ctx, summary.ID)
		if f.all.note("describe the transaction of "+summary.ID, err); err == nil && t.State == stateOngoing {
			open = append(open, t)
		}
	}
	for i := range repairs {
		r := &repairs[i]
		for j, t := range r.Aborted {
			r.Aborted[j].ID = cmp.Or(t.ID, transactionalID(listed, t.ProducerID))
		}
		for j, t := range r.Committed {
			r.Committed[j].ID = cmp.Or(t.ID, transactionalID(listed, t.ProducerID))
		}
		for _, t := range slices.Concat(f.fenced, open) {
			if broken := r.addIfBroken(&t); broken != nil && r.Done && f.fence(ctx, &t) {
				broken.Done, broken.Fenced = true, true
			}
		}
	}
}

// addIfBroken returns the entry of Aborted for an open transaction, or nil if the repair has neither
// aborted it nor can have lost its records.
func (r *Repair) addIfBroken(t *Transaction) *RepairedTransaction {
	if !slices.Contains(t.Partitions[r.Topic], r.Partition) {
		return nil
	}
	if i := slices.IndexFunc(r.Aborted, func(a RepairedTransaction) bool { return a.ProducerID == t.ProducerID }); i >= 0 {
		return &r.Aborted[i]
	}
	if !r.Loses() || r.incompleteKnown && !slices.Contains(r.incomplete, t.ProducerID) {
		return nil
	}
	r.Aborted = append(r.Aborted, RepairedTransaction{Topic: r.Topic, Partition: r.Partition, ProducerID: t.ProducerID, FirstOffset: -1, ID: t.ID})
	return &r.Aborted[len(r.Aborted)-1]
}

// fence reports whether the coordinator has decided to abort. It does not wait for the markers,
// because another partition of the transaction may still be offline.
func (f *repairFencing) fence(ctx context.Context, t *Transaction) bool {
	if slices.ContainsFunc(f.fenced, func(done Transaction) bool {
		return done.ProducerID == t.ProducerID && done.ProducerEpoch == t.ProducerEpoch
	}) {
		return true
	}
	var decided bool
	err := retry(ctx, func() error {
		err := f.client.requestFence(ctx, t)
		if decided = errors.Is(err, kerr.ConcurrentTransactions); decided {
			return nil
		}
		return err
	})
	var after Transaction
	if decided {
		after, err = f.client.transaction(ctx, t.ID)
	}
	if err == nil && (!decided || strings.HasSuffix(after.State, "Commit")) {
		err = errors.New("its transaction has ended first, and may be committed without its lost records")
	}
	if f.all.note("fence the producer of "+t.ID, err); err == nil {
		f.fenced = append(f.fenced, *t)
	}
	return err == nil
}

// listForRepair leaves time to act on an incomplete list.
func (c *Client) listForRepair(ctx context.Context) ([]TransactionSummary, error) {
	ctx, cancel := withPartOf(ctx, fencingTimeout)
	defer cancel()
	return c.ListTransactions(ctx, false)
}

func transactionalID(listed []TransactionSummary, producerID int64) string {
	if i := slices.IndexFunc(listed, func(t TransactionSummary) bool { return t.ProducerID == producerID }); i >= 0 {
		return listed[i].ID
	}
	return ""
}

// abortRetired ends the transactions that hang after the repair of a coordinator partition.
func (c *Client) abortRetired(ctx context.Context, all *Repairs) {
	ctx, cancel := context.WithTimeout(ctx, fencingTimeout)
	defer cancel()
	// Before the ids are listed, or a new producer would seem to have none.
	var open []kadm.DescribedProducer
	waiting, stop := context.WithTimeout(ctx, searchTimeout)
	defer stop()
	all.note("find hanging transactions", retry(waiting, func() (err error) {
		open, err = c.openTransactions(ctx)
		return err
	}))
	listed, err := c.listForRepair(ctx)
	if all.note("find the transactional ids", err); err != nil {
		return // a producer without a listed id may still have one
	}
	for _, p := range open {
		t := RepairedTransaction{Topic: p.Topic, Partition: p.Partition, ProducerID: p.ProducerID, FirstOffset: p.CurrentTxnStartOffset}
		if t.ID = transactionalID(listed, p.ProducerID); t.ID != "" {
			t.Done, err = c.abortIfRetired(ctx, t.ID, p)
			all.note("abort the transaction of "+t.ID, err)
		}
		if t.ID == "" || t.Done {
			all.Hanging = append(all.Hanging, t)
		}
	}
}

// openTransactions asks the partitions of all topics, and returns what it has found beside an error.
func (c *Client) openTransactions(ctx context.Context) (open []kadm.DescribedProducer, err error) {
	topics, err := c.adm.ListTopics(ctx)
	if err != nil || len(topics) == 0 {
		return nil, err
	}
	described, err := c.adm.DescribeProducers(ctx, topics.TopicsSet())
	for _, partition := range described.SortedPartitions() {
		if err == nil && partition.Err != nil {
			err = fmt.Errorf("%s-%d: %w", partition.Topic, partition.Partition, partition.Err)
		}
		for _, p := range partition.ActiveProducers.Sorted() {
			if p.CurrentTxnStartOffset >= 0 {
				open = append(open, p)
			}
		}
	}
	return open, shardError(err)
}

// abortIfRetired aborts an open transaction if its producer id has ended with an abort at the highest
// epoch, as after a loss in its coordinator partition. No commit of that producer id can follow.
func (c *Client) abortIfRetired(ctx context.Context, id string, p kadm.DescribedProducer) (aborted bool, err error) {
	t, err := c.transaction(ctx, id)
	if err != nil || t.ProducerID != p.ProducerID || t.ProducerEpoch != math.MaxInt16 || !strings.HasSuffix(t.State, "Abort") {
		return false, err
	}
	err = c.writeAbortMarker(ctx, p, math.MaxInt16, math.MaxInt32)
	return err == nil, err
}
