package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// leaveTime is the timeout for a consumer's final commit and for leaving its group.
const leaveTime = 5 * time.Second

// fetchWait is the Java consumer's default. A broker reports a failed remote read only at the end of
// the wait, which is 5 s by default in franz-go.
const fetchWait = 500 * time.Millisecond

// AllPartitions is the Partition that means all of them.
const AllPartitions = -1

// Consumption is what to read, and where.
type Consumption struct {
	Cluster

	Topic string
	// Partition is the only one to read, or AllPartitions.
	Partition int32
	// Start is where to begin. A group resumes at its committed offsets.
	Start kgo.Offset
	// Last moves Start to the last N records of each partition; 0 leaves Start as it is.
	Last int64
	// Since moves Start to each partition's first record at or after a time; zero leaves Start as
	// it is.
	Since time.Time
	// UntilEnd ends the consumption where the partitions ended when it began.
	UntilEnd bool
	// Until moves those ends back to each partition's first record at or after a time, unless it
	// is zero.
	Until time.Time
	// ReadCommitted leaves out aborted records, and waits for open transactions.
	ReadCommitted bool
	// Group is a consumer group that shares the partitions and commits what is printed; empty:
	// none.
	Group string
	// ShareGroup is a share group whose members divide the records; printed ones are accepted. It
	// excludes the fields from Partition to Group.
	ShareGroup string
	// Keys limits the printed records to those with one of these keys, unless it is empty. It excludes
	// Group and ShareGroup, which would lose the other records.
	Keys []string
	// MaxMessages is the most records to consume, or 0 for no limit.
	MaxMessages int
	// Idle ends the consumption when no record has come for so long; 0: never.
	Idle time.Duration
	// Print shows records in the order in which they have come, which is by offset in each
	// partition.
	Print func(records []*kgo.Record) error
}

// Consume prints records until one of the bounds is reached or ctx ends, and returns how many. If
// the topic is deleted and created again, it continues with the new one, except with UntilEnd.
func Consume(ctx context.Context, consumption *Consumption) (count int, err error) {
	c := *consumption
	var noticing sync.Mutex // the client's goroutines warn too
	c.Notice = func(text string) {
		noticing.Lock()
		defer noticing.Unlock()
		consumption.Notice(text)
	}
	c.chooseServer(ctx)
	for {
		read, err := c.consume(ctx)
		if count += read; !errors.Is(err, errRecreated) || c.UntilEnd {
			return count, err
		}
		c.Notice(fmt.Sprintf("warning: %v; continuing with the new topic", err))
		c.Start, c.Last, c.Since = kgo.NewOffset().AtStart(), 0, time.Time{}
		if c.MaxMessages > 0 {
			c.MaxMessages -= read
		}
	}
}

// consume reads the topic that has the name now.
func (c *Consumption) consume(ctx context.Context) (count int, err error) {
	scout, err := c.connect(ctx, c.Topic, c.Partition)
	if err != nil {
		return 0, err
	}
	defer scout.Close()
	scout.needsTopic = c.UntilEnd
	if err := scout.await(ctx, false); err != nil {
		return 0, unlessInterrupted(err)
	}
	if err := c.checkGroupType(ctx, scout); err != nil {
		return 0, err
	}
	fetcher, err := c.connect(ctx, c.Topic, c.Partition, kgo.BrokerMaxReadBytes(maxFrameBytes))
	if err != nil {
		return 0, err
	}
	defer fetcher.Close()
	scout.fetcher = fetcher.Client
	r := reader{consumption: c, scout: scout, id: scout.metadata.TopicID, unavailable: map[int32]bool{}}
	r.deleted = &deletions{ctx: ctx, consumption: c, client: kadm.NewClient(scout.Client), reported: map[int32]int64{c.Partition: c.warnOfOffset(ctx, scout)}}
	var spans map[int32]span
	if c.Last > 0 || !c.Since.IsZero() || c.UntilEnd {
		if spans, err = c.spans(ctx, scout); err != nil {
			return 0, unlessInterrupted(err)
		}
	}
	if c.UntilEnd {
		r.ends = newEnds(spans, c.Group == "")
		r.deleted.ends = r.ends
	}
	return r.read(ctx, spans)
}

// read connects the reader, and runs it.
func (r *reader) read(ctx context.Context, spans map[int32]span) (count int, err error) {
	c, scout := r.consumption, r.scout
	joining, joined := context.WithCancel(ctx)
	defer joined()
	options := c.options(spans)
	var leave func(context.Context, *kgo.Client)
	switch {
	case c.Group != "":
		group := &member{consumption: c, scout: scout, topicID: r.id, spans: spans, ends: r.ends, ready: joined}
		options, leave = append(options, group.options()...), group.leave
	case c.ShareGroup != "":
		group := &shareMember{consumption: c, ready: joined}
		options, leave = group.options(), group.leave
	}
	options = append(options, inspectFetches(scout.Client, r.guard.inspect)...)
	options = append(options, kgo.BrokerMaxReadBytes(maxFrameBytes), kgo.WithLogger(r.deleted))
	if r.connection, err = c.connect(ctx, c.Topic, c.Partition, options...); err != nil {
		return 0, err
	}
	defer r.Close()
	if leave != nil {
		defer leave(ctx, r.Client)
		if err := r.join(joining); err != nil {
			return r.count, err
		}
	}
	return r.run(ctx)
}

// checkGroupType refuses the id of a group of the other type, which the client would retry in silence
// or report as a bare error code. If the group cannot be described, the join reports why.
func (c *Consumption) checkGroupType(ctx context.Context, scout *connection) error {
	name := cmp.Or(c.Group, c.ShareGroup)
	if name == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	if c.ShareGroup != "" {
		if err := scout.admin().CheckShareGroups(ctx, kmsg.ShareGroupHeartbeat); errors.Is(err, admin.ErrNoShareGroups) {
			return err
		}
	}
	share, exists, err := scout.admin().IsShareGroup(ctx, name)
	switch known := err == nil && exists; {
	case known && share && c.Group != "":
		return fmt.Errorf("group %[1]s is a share group: write --share-group %[1]s, or give --group another id", name)
	case known && !share && c.ShareGroup != "":
		return fmt.Errorf("group %[1]s is not a share group: write --group %[1]s, or give --share-group another id", name)
	}
	return nil
}

func unlessInterrupted(err error) error {
	if errors.Is(err, ErrInterrupted) {
		return nil
	}
	return err
}

func (c *Consumption) options(spans map[int32]span) []kgo.Opt {
	// A group has to commit beyond transaction markers, or its lag would never reach 0.
	// The client would retry storage errors and damage in silence.
	options := []kgo.Opt{kgo.KeepControlRecords(), kgo.KeepRetryableFetchErrors(), kgo.FetchMaxWait(fetchWait)}
	if c.ReadCommitted {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	if c.Start.EpochOffset().Offset >= 0 {
		// An offset outside of the log becomes the nearer bound. The default is always the start.
		options = append(options, kgo.ConsumeResetOffset(c.Start))
	}
	if spans != nil && c.Group == "" {
		starts := map[int32]kgo.Offset{}
		for partition, s := range spans {
			starts[partition] = kgo.NewOffset().At(s.start)
		}
		return append(options, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{c.Topic: starts}))
	}
	if c.Partition != AllPartitions {
		return append(options, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{c.Topic: {c.Partition: c.Start}}))
	}
	return append(options, kgo.ConsumeTopics(c.Topic), kgo.ConsumeStartOffset(c.Start))
}

func (c *Consumption) selects(record *kgo.Record) bool {
	return len(c.Keys) == 0 || record.Key != nil && slices.Contains(c.Keys, string(record.Key))
}

// reader has its own client, because a client starts to consume as soon as it is created.
type reader struct {
	*connection

	consumption *Consumption
	scout       *connection
	id          [16]byte // of the topic
	deleted     *deletions
	guard       recordGuard
	ends        *ends     // nil without UntilEnd
	scanned     time.Time // when skipGaps last looked
	count       int
	unavailable map[int32]bool // partitions whose storage error has been shown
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
		switch {
		case err != nil:
			return r.count, err
		case ctx.Err() != nil:
			return r.count, nil //nolint:nilerr // an interrupt is a normal end
		case came:
			last = time.Now()
		case c.Idle > 0 && time.Since(last) >= c.Idle:
			return r.count, nil
		case c.UntilEnd:
			err = r.skipGaps(ctx)
		default:
			err = r.awaitTopic(ctx)
		}
		if differ(r.id, r.scout.metadata.TopicID) {
			return r.count, fmt.Errorf("topic %s %w", c.Topic, errRecreated)
		}
		if err != nil {
			return r.count, unlessInterrupted(err)
		}
	}
	return r.count, nil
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

func (r *reader) finished() bool {
	return r.ends.reached() || r.consumption.MaxMessages > 0 && r.count >= r.consumption.MaxMessages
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
			c.Notice(failure.Err.Error())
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
