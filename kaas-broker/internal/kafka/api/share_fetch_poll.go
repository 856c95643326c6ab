package api

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/sharesession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/sharepartition"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// sharePoll is the long poll of one ShareFetch request.
type sharePoll struct {
	*shareCall

	longPoll longPoll
	fetch    sharepartition.Fetch
	targets  []shareTarget
	acquired bool
}

// shareTarget is one partition of the session.
type shareTarget struct {
	sharesession.Entry

	log    *storage.Partition
	err    error
	served bool
}

// poll acquires records from the session's partitions, and adds them and any errors to the rows.
func (c *shareCall) poll(ctx context.Context, r *protocol.Request, deadline time.Time, fetch sharepartition.Fetch) {
	entries, first := c.handlers.ShareSessions.NextFetch(c.session)
	p := sharePoll{shareCall: c, fetch: fetch, targets: make([]shareTarget, len(entries))}
	p.longPoll = c.handlers.newLongPoll(r, int(fetch.MaxBytes), time.Until(deadline))
	p.longPoll.stop = c.session.Done()
	p.fetch.Loads = &p.longPoll.loads
	for i := range p.targets {
		p.targets[i].Entry = entries[(first+i)%len(entries)]
	}
	p.longPoll.run(ctx, len(p.targets), p.pass, p.claims)
	for _, t := range p.targets {
		if t.err != nil {
			c.row(t.Partition).fetchErr = t.answer()
		}
	}
}

// answer is the error that the client gets for the partition.
func (t *shareTarget) answer() error {
	if t.err == nil {
		return nil
	}
	return shareFetchError(readError(t.log, t.err))
}

// pass is a passFunc. A storage error does not end the wait, and nor does an unknown partition beside
// known ones: clients would retry in a loop.
func (p *sharePoll) pass(ctx context.Context) (result passResult) {
	snapshot := p.handlers.Catalog.Snapshot()
	unknown := 0
	for i := range p.targets {
		t := &p.targets[i]
		if t.served || p.longPoll.ended(ctx) { // the client could no longer acknowledge
			continue
		}
		t.err = p.acquire(ctx, snapshot, i)
		// Otherwise a warm partition could fill every fetch, and a cold one would lose each turn.
		if i == 0 && !t.served && p.longPoll.awaitLoads(ctx) && !p.longPoll.ended(ctx) {
			t.err = p.acquire(ctx, snapshot, i)
		}
		if errors.Is(t.err, sharepartition.ErrPending) {
			t.err = nil
			result.loading = true
		}
		if until, held := holdDeadline(t.err, p.longPoll.began, maxHold); held {
			topic, _ := snapshot.ByID(t.TopicID)
			p.longPoll.watch(i, takeover{p.handlers, kmsg.ShareFetch.Int16(), topic, t.Index, until})
			t.err = nil
		}
		result.refuses = result.refuses || (t.log != nil && isRefusal(t.answer()))
		switch codeOf(t.err) {
		case kerr.NotLeaderForPartition.Code:
			result.urgent = true
		case kerr.UnknownTopicID.Code, kerr.UnknownTopicOrPartition.Code, kerr.TopicAuthorizationFailed.Code:
			unknown++
		}
	}
	if p.fetch.Full() {
		p.fetch.Loads.MaxWait = 0
	}
	result.records = p.acquired
	result.enough = p.acquired || unknown == len(p.targets)
	return result
}

func (p *sharePoll) acquire(ctx context.Context, snapshot *catalog.Snapshot, i int) error {
	t := &p.targets[i]
	source, err := p.source(snapshot, t.Partition)
	t.log = source.Log
	if err != nil {
		return err
	}
	partition, err := p.handlers.SharePartitions.Open(source)
	if partition == nil {
		return err
	}
	p.longPoll.watch(i, partition)
	records, err := partition.Acquire(ctx, &p.fetch, t.Added)
	if records != nil {
		p.row(t.Partition).records = records
		p.acquired = true
		t.served = true
		p.handlers.Traffic.Of(source.Partition.Topic).Send(records.Size())
		p.handlers.Traffic.Load.Add(t.TopicID, t.Index, records.Size())
	}
	return err
}

// claims is a claimsFunc.
func (p *sharePoll) claims(check claimCheck) {
	for i := range p.targets {
		t := &p.targets[i]
		if t.log == nil {
			continue
		}
		if err := check(t.log, t.answer()); err != nil {
			t.err = err
		}
	}
}

// shareFetchError keeps to the codes that the Java consumer expects for a partition. It throws
// IllegalStateException at others.
func shareFetchError(err error) error {
	switch codeOf(err) {
	case kerr.NotLeaderForPartition.Code, kerr.UnknownTopicID.Code, kerr.UnknownTopicOrPartition.Code,
		kerr.TopicAuthorizationFailed.Code, kerr.CorruptMessage.Code:
		return err
	}
	return kerr.KafkaStorageError
}
