package push

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// pollInterval is how often a partition that has caught up looks for new records.
	pollInterval = 200 * time.Millisecond
	// verifyInterval is how often it also compares the ends of both logs.
	verifyInterval = time.Second
)

// partition copies one partition. Only its goroutine uses the fields above mu.
type partition struct {
	push           *Push
	topic          *topic
	source, target log
	reader         *reader
	attempts       *attempts

	at position
	// known means that at was right at some time. It still is if the target ends at at.end.
	known bool
	// inDoubt means that the outcome of a write is unknown.
	inDoubt bool
	// fenced means that no earlier marker can arrive any more. fences counts the attempts at that.
	fenced bool
	fences int32
	// lastSequence follows the target's last batch if that is from this producer, and is otherwise
	// 0.
	lastSequence int32
	sequence     int32
	stable       int64 // of kaas
	// countedTo is the offset up to which the records are known to be worth their markers.
	countedTo int64
	// skipping means that the keys must be compared when the copy has caught up. From
	// compareAt on, they must also be compared before the next skip.
	skipping  bool
	compareAt time.Time

	mu    sync.Mutex
	shown progress
}

// progress is what other goroutines see of a partition.
type progress struct {
	position
	known       bool
	left        int64 // offsets
	markersLeft int64 // of the present hole
	// previewed counts the offsets below next that a dry run has only pretended to copy.
	previewed int64
	// changedAt is when next last moved, and completeAt when the target was last seen to have all.
	changedAt, completeAt time.Time
	openTransaction       bool
	// err is final once stopped is set.
	err     error
	stopped bool
}

func (p *partition) progress() progress {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.shown
}

func (p *partition) publish(change func(*progress)) {
	p.mu.Lock()
	if p.shown.next != p.at.next {
		p.shown.changedAt = time.Now()
	}
	moved := p.at.moved && !p.shown.moved
	p.shown.position, p.shown.known, p.shown.left = p.at, p.known, max(p.stable-p.at.next, 0)
	change(&p.shown)
	p.mu.Unlock()
	if moved && p.topic.policy.mayMove {
		p.push.warnf("%s has new offsets on the target: its applications must discard the offsets that they store elsewhere, "+
			"and Kafka Streams its local state", p.topic.name)
	}
}

func (p *partition) String() string { return fmt.Sprintf("%s-%d", p.topic.name, p.source.partition) }

// run copies until ctx ends or the partition must stop.
func (p *partition) run(ctx context.Context) {
	p.attempts = p.push.newAttempts(p.push.Follow)
	for {
		err := p.copy(ctx)
		if ctx.Err() != nil {
			return
		}
		p.publish(func(s *progress) { s.err, s.completeAt, s.markersLeft = err, time.Time{}, 0 })
		if err = p.attempts.failed(ctx, err); err != nil {
			if ctx.Err() == nil {
				p.stop(err)
			}
			return
		}
	}
}

func (p *partition) stop(err error) {
	p.publish(func(s *progress) { s.err, s.stopped = err, true })
	p.push.noticeStop(p, err)
}

// copy finds its place, and then copies until the first error.
func (p *partition) copy(ctx context.Context) error {
	// The sequence is read first. If another batch arrives later, the target refuses this sequence.
	sequence, err := p.target.cluster.producers.do(ctx, p.target, p.push.claim.producerID)
	if err != nil {
		return p.target.cluster.explain(err, aclRead)
	}
	if err := p.resume(ctx); err != nil {
		return err
	}
	if p.sequence = sequence; sequence == unknownSequence {
		p.sequence = p.lastSequence
	}
	for verified := (time.Time{}); ; {
		if p.stable, err = p.source.offset(ctx, committed, latest); err != nil {
			return err
		}
		for p.at.next < p.stable {
			if err := p.copyChunk(ctx); err != nil {
				return err
			}
		}
		if time.Since(verified) >= verifyInterval {
			verified = time.Now()
			if err := p.verify(ctx); err != nil {
				return err
			}
			p.attempts.succeeded()
		}
		// All partitions poll at the same moment, and so share a request.
		if err := retry.Sleep(ctx, time.Until(time.Now().Truncate(pollInterval).Add(pollInterval))); err != nil {
			return err
		}
	}
}

func (p *partition) copyChunk(ctx context.Context) error {
	weight := int64(p.reader.bytes)
	if err := p.push.memory.Acquire(ctx, weight); err != nil {
		return err
	}
	defer p.push.memory.Release(weight)
	batches, next, err := p.prepare(ctx)
	if err != nil {
		return err
	}
	for _, b := range batches {
		markers, err := p.hole(ctx, &p.at, b.first)
		if err != nil {
			return err
		}
		if err := p.fill(ctx, markers); err != nil {
			return err
		}
		if err := p.write(ctx, b); err != nil {
			return err
		}
	}
	if next > p.at.next {
		p.at.next = next
		p.advanced()
	}
	return nil
}

func (p *partition) advanced() {
	p.attempts.succeeded()
	p.publish(func(s *progress) { s.err, s.completeAt, s.openTransaction = nil, time.Time{}, false })
}

// prepare fetches and encodes the next records, and returns the offset after them.
func (p *partition) prepare(ctx context.Context) (_ []outgoing, next int64, _ error) {
	c, err := p.reader.read(ctx, p.at.next, p.stable)
	if err == nil && c.removed {
		err = p.beforeSkip(ctx)
	}
	if err != nil {
		return nil, 0, err
	}
	if err := p.push.encoders.Acquire(ctx, 1); err != nil {
		return nil, 0, err
	}
	defer p.push.encoders.Release(1)
	e := encoder{
		producerID: p.push.claim.producerID, sequence: p.sequence,
		limits: p.topic.limits.Load(), spanHoles: p.topic.policy.mayMove,
	}
	batches, err := e.encode(c)
	return batches, c.next, err
}

func (p *partition) write(ctx context.Context, b outgoing) error {
	if err := p.push.claim.check(ctx); err != nil {
		return err
	}
	p.inDoubt = true
	base, err := p.target.cluster.produces.do(ctx, p.target, b.batch)
	switch {
	case errors.Is(err, kerr.OutOfOrderSequenceNumber), errors.Is(err, kerr.DuplicateSequenceNumber), errors.Is(err, kerr.UnknownProducerID):
		return retryf("the target has refused the batch's sequence: %w", err)
	case errors.Is(err, kerr.MessageTooLarge), errors.Is(err, kerr.RecordListTooLarge), errors.Is(err, kerr.InvalidTimestamp), errors.Is(err, kerr.InvalidRecord):
		return retryError{p.explainRefusal(ctx, b.run, err)} // a new setting may be on its way
	case err != nil:
		return p.target.cluster.explain(err, "Write on the topic")
	case base != p.at.end:
		return retryf("a batch has got offset %d instead of %d: stop all other producers on the target", base, p.at.end)
	}
	p.at.advance(b.run)
	p.sequence = addSequence(p.sequence, b.count)
	p.inDoubt, p.lastSequence = false, p.sequence
	p.advanced()
	return nil
}

// explainRefusal names the record and the setting, as a dry run does.
func (p *partition) explainRefusal(ctx context.Context, refused run, answer error) error {
	var reason error
	_ = span{p.source, refused.first, refused.next}.scan(ctx, refused.first, refused.next, func(r record) bool {
		reason = p.topic.limits.Load().checkRecord(r, time.Now())
		return reason == nil
	}) // the target's answer does without a reason
	if reason == nil {
		return fmt.Errorf("the target refuses a record at or after offset %d: %w", refused.first, answer)
	}
	return fmt.Errorf("%w (%w)", reason, answer)
}

// fill appends markers to the target.
//
// An earlier request for the same hole may still be on its way. So after an error, and in a new
// command, the first marker goes alone and has a higher coordinator epoch, which makes the target
// refuse older ones. The hole overflows only if all of those arrive just before it.
func (p *partition) fill(ctx context.Context, markers int64) error {
	for markers > 0 {
		if err := p.push.claim.check(ctx); err != nil {
			return err
		}
		count := min(markers, maxMarkers)
		if !p.fenced {
			count, p.fences = 1, min(p.fences+1, math.MaxUint16)
		}
		p.inDoubt, p.fenced = true, false
		query := markerQuery{p.push.claim.producerID, int32(p.push.claim.epoch)<<16 | p.fences, int(count)}
		if _, err := p.target.cluster.markers.do(ctx, p.target, query); isDenied(err) {
			return errNoMarkers(p.at.end)
		} else if err != nil {
			_ = retry.Sleep(ctx, handoverDelay) // the target may still be appending them
			return retryf("write markers to the target: %w", err)
		}
		if err := p.expectEnd(ctx, p.at.end+count); err != nil {
			return err
		}
		p.at.pad(count)
		p.inDoubt, p.fenced, markers = false, true, markers-count
		p.publish(func(s *progress) { s.markersLeft = markers })
		p.attempts.succeeded()
	}
	return nil
}

func (p *partition) expectEnd(ctx context.Context, want int64) error {
	end, err := p.target.offset(ctx, replicated, latest)
	if err == nil && end != want {
		return retryf("the target ends at offset %d instead of %d: stop all other producers there", end, want)
	}
	return err
}

// verify fills the hole at the end of a partition that has caught up, and notes whether it is
// complete.
func (p *partition) verify(ctx context.Context) error {
	began := time.Now()
	end, err := p.source.offset(ctx, replicated, latest)
	if err != nil {
		return err
	}
	if end < p.at.next {
		p.known = false
		return retryf("kaas ends at offset %d, and has had %d", end, p.at.next)
	}
	if err := p.expectEnd(ctx, p.at.end); err != nil {
		return err
	}
	markers, err := p.tail(ctx, &p.at)
	if err != nil {
		return err
	}
	if err := p.fill(ctx, markers); err != nil {
		return err
	}
	if err := p.afterSkips(ctx); err != nil {
		return err
	}
	p.publish(func(s *progress) {
		// More records may just have arrived, so only the second sight means a transaction.
		s.err, s.openTransaction = nil, end > p.at.next && s.completeAt.IsZero() && time.Since(s.changedAt) >= verifyInterval
		if s.completeAt = began; end > p.at.next {
			s.completeAt, s.left = time.Time{}, end-p.at.next
		}
	})
	return nil
}
