package admin

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// RepairedTransaction is a transaction in one partition that a repair aborts, or has to leave open.
type RepairedTransaction struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	ProducerID  int64  `json:"producerId"`
	FirstOffset int64  `json:"firstOffset"`
	ID          string `json:"transactionalId,omitempty"` // empty if no coordinator lists the producer
	Done        bool   `json:"done"`                      // it is aborted in this partition
	// Fenced says that the producer had a transaction open there, which was aborted as a whole.
	Fenced bool `json:"fenced"`
}

const (
	// settleTimeout is longer than the backoff with which a broker reopens a coordinator partition.
	settleTimeout = 45 * time.Second
	// searchTimeout is the part of it for partitions without a leader, which may be damaged too.
	searchTimeout = 10 * time.Second
)

// settleTransactions does what a single broker cannot: it names and fences the producers of the
// aborted transactions, and after the repair of a coordinator partition ends those that hang.
func (c *Client) settleTransactions(ctx context.Context, all *Repairs, coordinator bool) {
	if !coordinator && !slices.ContainsFunc(all.Partitions, func(r Repair) bool { return len(r.Aborted) > 0 }) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	note := func(what string, err error) {
		if err != nil {
			all.Errors = append(all.Errors, what+": "+err.Error())
		}
	}
	var open []kadm.DescribedProducer
	if coordinator { // before the ids are listed, or a new producer would seem to have none
		waiting, cancel := context.WithTimeout(ctx, searchTimeout)
		defer cancel()
		note("find hanging transactions", retry(waiting, func() (err error) {
			open, err = c.openTransactions(ctx)
			return err
		}))
	}
	listing, stop := withPartOf(ctx, settleTimeout)
	defer stop()
	listed, err := c.ListTransactions(listing, false)
	if note("find the transactional ids", err); err != nil {
		open = nil // a producer without a listed id may still have one
	}
	ids := map[int64]string{}
	for _, t := range listed {
		ids[t.ProducerID] = t.ID
	}
	for _, r := range all.Partitions {
		for i := range r.Aborted {
			t := &r.Aborted[i]
			if t.ID = ids[t.ProducerID]; t.ID != "" && t.Done {
				note("fence the producer of "+t.ID, c.fenceIfOpen(ctx, t))
			}
		}
	}
	for _, p := range open {
		t := RepairedTransaction{Topic: p.Topic, Partition: p.Partition, ProducerID: p.ProducerID, FirstOffset: p.CurrentTxnStartOffset, ID: ids[p.ProducerID]}
		if t.ID != "" {
			t.Done, err = c.abortIfRetired(ctx, t.ID, p)
			note("abort the transaction of "+t.ID, err)
		}
		if t.ID == "" || t.Done {
			all.Hanging = append(all.Hanging, t)
		}
	}
}

// fenceIfOpen keeps a producer from committing the rest of a transaction that the repair has aborted
// in one partition.
func (c *Client) fenceIfOpen(ctx context.Context, aborted *RepairedTransaction) error {
	t, err := c.transaction(ctx, aborted.ID)
	if err != nil || t.State != stateOngoing || !slices.Contains(t.Partitions[aborted.Topic], aborted.Partition) {
		return err
	}
	err = c.fence(ctx, &t)
	aborted.Fenced = err == nil
	return err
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
