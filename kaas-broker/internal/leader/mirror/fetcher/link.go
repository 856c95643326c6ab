package fetcher

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	longPoll = 500 * time.Millisecond
	// pollInterval is the least time between two requests that bring no records.
	pollInterval = 20 * time.Millisecond
	// sweepInterval is the least time between two visits of idle partitions.
	sweepInterval = longPoll / 2
)

// link fetches partitions from one broker of the source, with one request in flight.
type link struct {
	mirror      *mirror
	memory      *memory
	address     string
	woken       chan struct{} // by new partitions and by commits
	assigned    []*partition  // guarded by mirror.mu
	uncommitted atomic.Int64  // bytes of uncommitted replies

	broker  *source.Broker // nil while disconnected
	session session
	leftOut []*partition // of the session, until their commits have caught up
	swept   time.Time
}

func newLink(m *mirror, address string) *link {
	return &link{
		mirror: m, memory: m.fetcher.memory, address: address, woken: make(chan struct{}, 1),
		session: session{partitions: map[key]*partition{}},
	}
}

func (l *link) run(ctx context.Context) {
	l.memory.links.Add(1)
	defer l.memory.links.Add(-1)
	defer l.disconnect(nil)
	for ctx.Err() == nil {
		idle := len(l.session.partitions)+len(l.leftOut) == 0 && l.uncommitted.Load() == 0
		assigned, end := l.mirror.takeAssigned(l, idle)
		if end {
			return
		}
		err := l.verify(ctx, assigned)
		if err == nil {
			err = l.step(ctx)
		}
		if err != nil {
			l.disconnect(err)
		}
	}
}

// disconnect returns all partitions to the mirror.
func (l *link) disconnect(err error) {
	if l.broker != nil {
		l.broker.Close()
	}
	l.mirror.retry(err, slices.AppendSeq(l.leftOut, maps.Values(l.session.partitions))...)
	clear(l.session.partitions)
	l.broker, l.leftOut = nil, nil
}

// drop returns one partition of the session to the mirror.
func (l *link) drop(ctx context.Context, p *partition, err error) {
	l.session.remove(p)
	l.mirror.takeBack(ctx, p, err)
}

// step fetches once, or waits for a commit.
func (l *link) step(ctx context.Context) error {
	share := l.memory.share()
	l.balance(share)
	free, size := share-l.uncommitted.Load(), l.mirror.limit.requestBytes(share/repliesPerShare)
	// Half a request is kept for the reply's other fields.
	if len(l.session.partitions) == 0 || free < size+size/2 {
		await(ctx, l.woken, pollInterval)
		return nil
	}
	request := l.session.request(size)
	if len(l.leftOut) == 0 { // or they would have to wait for the long poll
		request.MaxWaitMillis = int32(longPoll.Milliseconds())
	}
	sent, reserved := time.Now(), &reservation{memory: l.memory, free: free}
	reply, err := l.broker.Fetch(ctx, request, func(size int64) error { return reserved.reserve(ctx, size) })
	if err != nil {
		reserved.release()
		return err
	}
	l.session.answered(reply.SessionID)
	received := l.receive(ctx, reply, reserved)
	if delay := l.mirror.limit.charge(sent, received); delay > 0 {
		return retry.Sleep(ctx, delay)
	}
	if len(l.session.advanced) == 0 {
		await(ctx, l.woken, pollInterval-time.Since(sent))
	}
	return nil
}

// balance leaves out the partitions whose commits are behind, so that a slow volume leaves memory
// for the others, and takes back those that have caught up.
func (l *link) balance(share int64) {
	behind := func(p *partition) bool { return p.backlog.above(p.log.Offsets().HighWatermark) > share*3/8 }
	for _, p := range l.session.advanced {
		if l.session.partitions[p.key] == p && behind(p) {
			l.session.remove(p)
			l.leftOut = append(l.leftOut, p)
		}
	}
	l.leftOut = slices.DeleteFunc(l.leftOut, func(p *partition) bool {
		switch {
		case p.retired.Load():
		case behind(p):
			return false
		default:
			l.session.add(p)
		}
		return true
	})
}

// receive appends the records of a reply, and returns their size.
func (l *link) receive(ctx context.Context, reply *source.FetchReply, reserved *reservation) (received int64) {
	var tickets []storage.Ticket
	now := time.Now()
	for i := range reply.Partitions {
		row := &reply.Partitions[i]
		first := received == 0
		received += int64(len(row.Records))
		p := l.session.find(row)
		if p == nil {
			continue
		}
		ticket, n, err := p.append(row, first)
		if n > 0 {
			tickets, l.session.advanced = append(tickets, ticket), append(l.session.advanced, p)
			p.backlog.add(p.log.Offsets().LogEnd, reserved.size)
			l.mirror.count(p, row.Records[:n])
		}
		if err == nil || errors.Is(err, storage.ErrStorageFull) { // which a higher log start may end
			p.start.source = row.LogStart
			l.mirror.followLogStart(ctx, p, now)
		}
		switch {
		case err != nil:
			l.drop(ctx, p, err)
		case p.refused && row.HighWatermark > p.position(): // only records can show that this is over
		default:
			p.attempts = 0
			// Kafka reads its high watermark before the records.
			p.fetched(mark{max(row.HighWatermark, p.log.Mirror().End), now})
		}
	}
	l.releaseWhenDurable(ctx, tickets, reserved)
	// A throttled reply leaves out partitions that have changed.
	if now.Sub(l.swept) >= sweepInterval && (reply.ThrottleMillis == 0 || received > 0) {
		l.sweep(ctx, now, reply.SessionID != 0)
	}
	return received
}

// append is storage.Partition.AppendMirrored for a row of a reply. first means that no earlier row
// has records, so that the source must not cut this row's first batch short (KIP-74).
func (p *partition) append(row *source.Fetched, first bool) (ticket storage.Ticket, n int, err error) {
	switch err = source.ErrorFor(row.ErrorCode); {
	case err != nil:
		p.outOfRange = errors.Is(err, kerr.OffsetOutOfRange)
	case row.HighWatermark < 0:
		err = source.ErrMalformed
	case len(row.Records) > 0:
		ticket, n, err = p.log.AppendMirrored(row.Records)
		if err == nil && n == 0 && first {
			err = source.ErrMalformed
		}
		p.refused = err != nil || p.refused && n == 0
	}
	return ticket, n, err
}

// count records batches that were appended.
func (m *mirror) count(p *partition, batches []byte) {
	var records int64
	for rest := batches; len(rest) > 0; {
		var b batch.Batch
		b, rest, _ = batch.Next(rest)
		if b != nil && !b.Control() {
			records += int64(b.Count())
		}
	}
	p.turn = m.turns.Add(1)
	m.fetcher.options.Traffic.Of(p.topic).Append(records, int64(len(batches)))
	m.fetcher.options.Traffic.Load.Add(p.id, p.index, int64(len(batches)))
	m.fetcher.copied.add(p.mirror, int64(len(batches)))
}

func (l *link) releaseWhenDurable(ctx context.Context, tickets []storage.Ticket, reserved *reservation) {
	if len(tickets) == 0 {
		reserved.release()
		return
	}
	l.uncommitted.Add(reserved.size)
	l.mirror.work.Go(func() {
		for _, ticket := range tickets {
			_ = ticket.WaitDurable(ctx) // a failure ends the leadership; the next starts at its own log end
		}
		reserved.release()
		l.uncommitted.Add(-reserved.size)
		wake(l.woken)
	})
}

// sweep visits all partitions. Only within a session does a reply say anything about those that it
// leaves out: they have not changed.
func (l *link) sweep(ctx context.Context, now time.Time, inSession bool) {
	l.swept = now
	for _, p := range l.session.partitions {
		if p.retired.Load() || p.outdated.Load() {
			l.drop(ctx, p, nil)
		} else if inSession && p.unchanged(now) {
			l.mirror.followLogStart(ctx, p, now)
		}
	}
}
