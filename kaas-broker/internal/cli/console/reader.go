package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// reader has its own client, because a client starts to consume as soon as it is created.
type reader struct {
	*connection

	consumption      *Consumption
	scout            *connection
	id               [16]byte // of the topic
	deleted          *deletions
	guard            recordGuard
	ends             *ends     // nil without UntilEnd
	scanned          time.Time // when skipGaps last looked
	count            int
	unavailable      map[int32]bool // partitions whose storage error has been shown
	growth           *growth        // nil if the partitions are fixed, or the broker chooses them
	hidden           map[int32]span // the offsets behind open transactions, as last reported
	isolationChecked bool
}

// join polls until joining ends. A rebalance takes seconds, which must not count as idle time.
func (r *reader) join(joining context.Context) error {
	c := r.consumption
	for deadline := time.Now().Add(c.Timeout); joining.Err() == nil && !r.finished(); {
		if !time.Now().Before(deadline) {
			c.Notice(fmt.Sprintf("group %s has not finished its rebalance after %v", cmp.Or(c.Group, c.ShareGroup), c.Timeout))
			break
		}
		if _, err := r.poll(joining, time.Until(deadline)); err != nil {
			return err
		}
	}
	return nil
}

func (r *reader) run(ctx context.Context) (count int, err error) {
	c := r.consumption
	for last := time.Now(); !r.finished(); {
		wait := c.Timeout
		if c.Idle > 0 {
			wait = min(wait, time.Until(last.Add(c.Idle)))
		}
		if c.UntilEnd {
			wait = min(wait, fetchWait)
		}
		came, err := r.poll(ctx, wait)
		idle := false
		switch {
		case err != nil:
			return r.count, err
		case ctx.Err() != nil:
			if !r.finished() {
				c.warnOfUnread(ctx)
				return r.count, nil // an interrupt is a normal end
			}
		case came:
			last = time.Now()
		case c.Idle > 0 && time.Since(last) >= c.Idle:
			if r.growth.added(ctx) {
				last = time.Now()
				continue
			}
			idle = true
			r.explainIdle(ctx)
		case c.UntilEnd:
			err = r.skipGaps(ctx)
		default:
			if err = r.awaitTopic(ctx); err == nil && time.Since(last) >= c.Timeout {
				r.explainSilence(ctx)
			}
		}
		if differ(r.id, r.scout.metadata.TopicID) {
			return r.count, fmt.Errorf("topic %s %w", c.Topic, errRecreated)
		}
		if err != nil || idle {
			return r.count, c.unlessInterrupted(ctx, err)
		}
	}
	if c.cutShort && !r.hasEnough() {
		return r.count, ErrSkipped
	}
	return r.count, nil
}

// explainIdle says so if the consumer is idle for another reason than that it has read everything.
func (r *reader) explainIdle(ctx context.Context) {
	c := r.consumption
	switch found := r.scout.look(ctx, false); {
	case found != nil:
		c.warnOfSkippedf("records may be left unread: %s", found.text)
	case c.UntilEnd:
		if !r.finished() {
			c.warnOfUnread(ctx)
		}
	default:
		r.explainSilence(ctx)
	}
}

// skipGaps finishes the partitions that have no record left before their end. The client is silent
// about aborted, compacted and deleted records.
func (r *reader) skipGaps(ctx context.Context) error {
	if time.Since(r.scanned) < fetchWait { // records beyond the ends keep coming
		return nil
	}
	r.scanned = time.Now()
	for partition, rest := range r.ends.remaining() {
		if found, err := r.consumption.scan(ctx, r.scout, partition, rest, 1); err != nil || len(found) > 0 {
			return err
		}
		r.deleted.check(partition, rest.start)
		r.ends.advance(partition, rest.end)
	}
	return nil
}

func (r *reader) finished() bool { return r.ends.reached() || r.hasEnough() }

func (r *reader) hasEnough() bool {
	return r.consumption.MaxMessages > 0 && r.count >= r.consumption.MaxMessages
}

// poll waits for records and prints them.
func (r *reader) poll(ctx context.Context, wait time.Duration) (came bool, err error) {
	c := r.consumption
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	fetches := r.PollFetches(waiting)
	if failure := fetches.Err(); c.ShareGroup != "" && fetches.NumRecords() == 0 && failure != nil && isDamage(failure) {
		// franz-go hands this error over ahead of the records that came in the same response.
		briefly, cancel := context.WithTimeout(ctx, fetchWait)
		defer cancel()
		fetches = append(fetches, r.PollFetches(briefly)...)
	}
	shown, passed := r.choose(fetches)
	if len(shown) > 0 {
		r.checkShareIsolation(ctx, shown)
		if err := c.Print(shown); err != nil {
			return true, fmt.Errorf("print records: %w", err)
		}
		r.count += len(shown)
		r.MarkAcks(kgo.AckAccept, shown...)
	}
	r.MarkCommitRecords(passed...)
	for _, failure := range fetches.Errors() {
		var loss *kgo.ErrDataLoss
		switch {
		case errors.As(failure.Err, &loss):
			c.warnOfSkippedf("%v", failure.Err)
		case errors.Is(failure.Err, kerr.KafkaStorageError):
			if !r.unavailable[failure.Partition] {
				r.unavailable[failure.Partition] = true
				c.Notice(fmt.Sprintf("waiting: partition %d: KAFKA_STORAGE_ERROR: it is offline or damaged, "+
					"or remote storage fails (kaas status says why)", failure.Partition))
			}
		case isDamage(failure.Err) && r.finished(): // it comes after the last record that was asked for
		case isDamage(failure.Err):
			if err := r.guard.explain(c, failure.Partition); err != nil {
				return true, err
			}
			return true, r.damaged(ctx, failure)
		case errors.Is(failure.Err, kerr.GroupAuthorizationFailed):
			return true, fmt.Errorf("this user may not read as group %s: %s (GROUP_AUTHORIZATION_FAILED)", cmp.Or(c.Group, c.ShareGroup), allowing)
		case kerr.IsRetriable(failure.Err):
		case !errors.Is(failure.Err, context.Canceled) && !errors.Is(failure.Err, context.DeadlineExceeded):
			return true, fmt.Errorf("read partition %d of topic %s: %w", failure.Partition, c.Topic, failure.Err)
		}
	}
	return len(passed) > 0, nil
}

// choose returns the records to print, within MaxMessages and the ends, and those that may be committed
// afterwards: the same, and the transaction markers before each partition's first record that is not printed.
func (r *reader) choose(fetches kgo.Fetches) (shown, passed []*kgo.Record) {
	limit, cut := r.consumption.MaxMessages, map[int32]bool{}
	shown = make([]*kgo.Record, 0, fetches.NumRecords())
	passed = make([]*kgo.Record, 0, cap(shown))
	fetches.EachRecord(func(record *kgo.Record) {
		switch {
		case cut[record.Partition], !r.ends.advance(record.Partition, record.Offset):
		case record.Attrs.IsControl(), !r.consumption.selects(record):
			passed = append(passed, record)
		case limit > 0 && r.count+len(shown) >= limit:
			cut[record.Partition] = true
		default:
			shown, passed = append(shown, record), append(passed, record)
		}
	})
	return shown, passed
}
