package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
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

	skipped *atomic.Bool // see warnOfSkippedf
	// cutShort says that an open transaction has moved an end of UntilEnd back.
	cutShort bool
}

// ErrSkipped means that a consumption has ended normally, but has left out records that it was to print.
// A warning has named them.
var ErrSkipped = errors.New("records were skipped, as the warnings say")

// warnOfSkippedf is the warning that makes Consume return ErrSkipped.
func (c *Consumption) warnOfSkippedf(format string, args ...any) {
	c.skipped.Store(true)
	c.Notice("warning: " + fmt.Sprintf(format, args...))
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
	c.skipped = new(atomic.Bool)
	c.chooseServer(ctx)
	for {
		read, err := c.consume(ctx)
		count += read
		if err == nil && c.skipped.Load() {
			return count, ErrSkipped
		}
		if !errors.Is(err, errRecreated) || c.UntilEnd {
			return count, err
		}
		c.warnOfSkippedf("%v; continuing with the new topic", err)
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
		return 0, c.unlessInterrupted(ctx, err)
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
			return 0, c.unlessInterrupted(ctx, err)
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
	partitions := int32(len(scout.metadata.Partitions))
	options := c.options(spans, partitions)
	var leave func(context.Context, *kgo.Client)
	switch {
	case c.Group != "":
		group := &member{consumption: c, scout: scout, topicID: r.id, partitions: partitions, spans: spans, ends: r.ends, ready: joined}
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
	if c.Partition == AllPartitions && c.ShareGroup == "" && !c.UntilEnd {
		r.growth = &growth{consumption: c, client: r.Client, topicID: r.id, partitions: partitions}
		var watcher sync.WaitGroup
		defer watcher.Wait()
		watching, stop := context.WithCancel(ctx)
		defer stop()
		watcher.Go(func() { r.growth.watch(watching) })
	}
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

// unlessInterrupted takes an interrupt for a normal end, which comes before that of UntilEnd.
func (c *Consumption) unlessInterrupted(ctx context.Context, err error) error {
	if !errors.Is(err, ErrInterrupted) {
		return err
	}
	c.warnOfUnread(ctx)
	return nil
}

// warnOfUnread is for a consumer that stops unfinished. One whose output is closed has printed all that was wanted.
func (c *Consumption) warnOfUnread(ctx context.Context) {
	if c.UntilEnd && !errors.Is(context.Cause(ctx), syscall.EPIPE) {
		c.warnOfSkippedf("stopped before the end of the topic, so records may be left unread")
	}
}

func (c *Consumption) options(spans map[int32]span, partitions int32) []kgo.Opt {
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
	if c.Group != "" {
		return append(options, kgo.ConsumeTopics(c.Topic), kgo.ConsumeStartOffset(c.Start))
	}
	starts := map[int32]kgo.Offset{}
	switch {
	case spans != nil:
		for partition, s := range spans {
			starts[partition] = kgo.NewOffset().At(s.start)
		}
	case c.Partition != AllPartitions:
		starts[c.Partition] = c.Start
	default:
		for partition := range partitions {
			starts[partition] = c.Start
		}
	}
	return append(options, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{c.Topic: starts}))
}

func (c *Consumption) selects(record *kgo.Record) bool {
	return len(c.Keys) == 0 || record.Key != nil && slices.Contains(c.Keys, string(record.Key))
}
