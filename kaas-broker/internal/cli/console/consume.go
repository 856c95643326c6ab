package console

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// leaveTime bounds what a consumer does at its end: it commits, and leaves its group.
const leaveTime = 5 * time.Second

// AllPartitions is the Consumption.Partition that means all of them.
const AllPartitions = -1

// Consumption is what to read, and where.
type Consumption struct {
	Cluster

	Topic string
	// Partition is the only one to read, or AllPartitions.
	Partition int32
	// Start is where to begin. A group goes on where it has committed.
	Start kgo.Offset
	// Group is a consumer group that shares the partitions and commits what is printed; empty:
	// none.
	Group string
	// MaxMessages ends the consumption after so many records; 0: no bound.
	MaxMessages int
	// Idle ends the consumption when no record has come for so long; 0: never.
	Idle time.Duration
	// Print shows records in the order in which they have come, which is by offset in each
	// partition.
	Print func(records []*kgo.Record) error
}

// Consume prints records until one of the bounds is reached or ctx ends, and returns how many.
func Consume(ctx context.Context, c *Consumption) (count int, err error) {
	scout, err := c.connect(ctx)
	if err != nil {
		return 0, err
	}
	defer scout.Close()
	partitions, err := scout.await(ctx, c.Topic, false)
	if err != nil {
		return 0, unlessInterrupted(err)
	}
	if c.Partition >= partitions {
		return 0, fmt.Errorf("topic %s has no partition %d: its %d are counted from 0", c.Topic, c.Partition, partitions)
	}
	r := reader{consumption: c, scout: scout}
	if r.connection, err = c.connect(ctx, c.options()...); err != nil {
		return 0, err
	}
	defer r.leave(ctx)
	return r.run(ctx)
}

func unlessInterrupted(err error) error {
	if errors.Is(err, ErrInterrupted) {
		return nil
	}
	return err
}

func (c *Consumption) options() []kgo.Opt {
	if c.Partition != AllPartitions {
		return []kgo.Opt{kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{c.Topic: {c.Partition: c.Start}})}
	}
	options := []kgo.Opt{kgo.ConsumeTopics(c.Topic), kgo.ConsumeStartOffset(c.Start)}
	if c.Group != "" {
		options = append(options, kgo.ConsumerGroup(c.Group), kgo.AutoCommitMarks())
	}
	return options
}

// reader reads with a client of its own, because that begins as soon as it is made.
type reader struct {
	*connection

	consumption *Consumption
	scout       *connection
	count       int
}

func (r *reader) run(ctx context.Context) (count int, err error) {
	c := r.consumption
	for last := time.Now(); ; {
		came, err := r.poll(ctx, last)
		switch {
		case err != nil:
			return r.count, err
		case ctx.Err() != nil || c.MaxMessages > 0 && r.count >= c.MaxMessages:
			return r.count, nil //nolint:nilerr // who interrupts it wants no more
		case came:
			last = time.Now()
		case c.Idle > 0 && time.Since(last) >= c.Idle:
			return r.count, nil
		default: // the client tries for ever, and says nothing when the topic or its brokers are gone
			if _, err := r.scout.await(ctx, c.Topic, false); err != nil {
				return r.count, unlessInterrupted(err)
			}
		}
	}
}

// poll waits for records and prints them. The last ones have come at last.
func (r *reader) poll(ctx context.Context, last time.Time) (came bool, err error) {
	c := r.consumption
	wait := c.Patience
	if c.Idle > 0 {
		wait = min(wait, time.Until(last.Add(c.Idle)))
	}
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	most := 0
	if c.MaxMessages > 0 {
		most = c.MaxMessages - r.count
	}
	fetches := r.PollRecords(waiting, most)
	records := fetches.Records()
	if len(records) > 0 {
		if err := c.Print(records); err != nil {
			return true, fmt.Errorf("print records: %w", err)
		}
		r.count += len(records)
		r.MarkCommitRecords(records...)
	}
	for _, failure := range fetches.Errors() {
		var loss *kgo.ErrDataLoss
		switch {
		case errors.As(failure.Err, &loss):
			c.Notice(failure.Err.Error())
		case !errors.Is(failure.Err, context.Canceled) && !errors.Is(failure.Err, context.DeadlineExceeded):
			return true, fmt.Errorf("read partition %d of topic %s: %w", failure.Partition, c.Topic, failure.Err)
		}
	}
	return len(records) > 0, nil
}

// leave commits what has been printed and ends the client.
func (r *reader) leave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTime)
	defer cancel()
	if r.consumption.Group != "" {
		if err := r.CommitMarkedOffsets(ctx); err != nil {
			r.cluster.Notice("what was read is not committed: " + err.Error())
		}
		_ = r.LeaveGroupContext(ctx) // otherwise the group notices by itself
	}
	r.Close()
}
