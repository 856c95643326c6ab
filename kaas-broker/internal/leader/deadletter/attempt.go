package deadletter

import (
	"context"
	"errors"
	"math"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

const (
	// batchBytes bounds a batch of several letters.
	batchBytes = 1 << 20
	// maxCopiedBytes keeps a single letter within a message between brokers.
	maxCopiedBytes  = 64 << 20
	maxLoggedRanges = 20
)

// attempt writes the letters of a request in the order of their offsets, up to the first failure.
type attempt struct {
	*Writer
	request Request
	topic   *catalog.Topic
	limit   int // of a batch in that topic, in bytes

	pending     cursor
	queued      []letter // for the next batch
	queuedBytes int

	result     Result
	dropped    []share.Range // the first ones, for the log
	whyDropped error
}

func (a *attempt) writeAll(ctx context.Context, topic *catalog.Topic) error {
	a.topic, a.limit = topic, int(min(int64(topic.Effective.MaxMessageBytes), topic.Effective.SegmentBytes, maxCopiedBytes))
	for a.request.Settings.CopyRecords && a.pending.more() {
		if err := a.copySection(ctx); err != nil {
			return errors.Join(err, a.flush(ctx))
		}
	}
	if err := a.addEmptyBelow(ctx, math.MaxInt64); err != nil {
		return err
	}
	return a.flush(ctx)
}

// addEmptyBelow adds the letters below an offset without key and value.
func (a *attempt) addEmptyBelow(ctx context.Context, offset int64) error {
	for a.pending.more() && a.pending.next < offset {
		if err := a.add(ctx, nil, nil); err != nil {
			return err
		}
	}
	return nil
}

// add queues the next letter.
func (a *attempt) add(ctx context.Context, key, value []byte) error {
	l := a.pending.pop()
	l.key, l.value = key, value
	size := l.maxBytes(&a.request)
	if a.queuedBytes+size > min(a.limit, batchBytes) {
		if err := a.flush(ctx); err != nil {
			return err
		}
	}
	a.queued, a.queuedBytes = append(a.queued, l), a.queuedBytes+size
	return nil
}

func (a *attempt) flush(ctx context.Context) error {
	letters := a.queued
	a.queued, a.queuedBytes = nil, 0
	return a.send(ctx, letters)
}

// send finishes letters. If the topic refuses them, it finds out which ones are the reason.
func (a *attempt) send(ctx context.Context, letters []letter) error {
	err := a.append(ctx, letters)
	switch {
	case err == nil:
		for i := range letters {
			if a.lacksKey(&letters[i]) {
				a.drop(letters[i].offset, errNoKey)
			} else {
				a.result.Written, a.result.Next = a.result.Written+1, letters[i].offset+1
			}
		}
	case !errors.Is(err, peer.ErrInvalidRecords):
		return err
	case len(letters) > 1:
		if err := a.send(ctx, letters[:len(letters)/2]); err != nil {
			return err
		}
		return a.send(ctx, letters[len(letters)/2:])
	case letters[0].key != nil || letters[0].value != nil:
		letters[0].key, letters[0].value = nil, nil
		return a.send(ctx, letters)
	default:
		a.drop(letters[0].offset, err)
	}
	return nil
}

// append writes one batch. It leaves out the letters for which the leader is sure to refuse it.
func (a *attempt) append(ctx context.Context, letters []letter) error {
	builder, now, count := batch.NewBuilder(), a.options.Now().UnixMilli(), 0
	for i := range letters {
		if l := &letters[i]; !a.lacksKey(l) {
			builder.Add(now, l.key, l.value, l.headers(&a.request)...)
			count++
		}
	}
	if count == 0 {
		return nil
	}
	records, err := builder.Build()
	if err != nil {
		return err
	}
	return a.options.Appender.Append(ctx, peer.Key{Topic: a.topic.ID, Partition: a.request.Source.Partition % a.topic.Partitions}, records)
}

func (a *attempt) lacksKey(l *letter) bool { return a.topic.Effective.Compact && l.key == nil }

func (a *attempt) drop(offset int64, why error) {
	a.result.Dropped, a.result.Next, a.whyDropped = a.result.Dropped+1, offset+1, why
	if n := len(a.dropped); n > 0 && a.dropped[n-1].Last+1 == offset {
		a.dropped[n-1].Last = offset
	} else if n < maxLoggedRanges {
		a.dropped = append(a.dropped, share.Range{First: offset, Last: offset})
	}
}
