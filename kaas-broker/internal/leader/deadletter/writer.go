package deadletter

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/decompression"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Cause is why a group has given up on a record.
type Cause int8

// The causes. Only the leader that saw the last delivery knows which it was.
const (
	Rejected Cause = iota + 1
	DeliveryLimit
	Unknown
)

// Range is a run of records with the same delivery count and cause.
type Range struct {
	share.Range
	Cause Cause
}

// Request asks for the letters of one share-partition.
type Request struct {
	Group    string
	Settings groupconfig.DeadLetters
	Source   share.Partition
	Log      *storage.Partition
	Ranges   []Range // ascending, and at least one
}

// Result counts the records of a Request that are finished, which are those below Next.
type Result struct {
	share.DeadLetters
	Next int64
}

// Options are what a Writer works with. All but TopicLimit, DecodeCounters and Logger are required.
type Options struct {
	Catalog *catalog.Catalog
	// Refresh brings Catalog up to date.
	Refresh  func(context.Context) error
	Appender peer.Appender
	// TopicLimit is broker.Options.TopicLimit, which tells the team of a name.
	TopicLimit   func(name string) declare.TopicLimit
	CreateTopics func(ctx context.Context, topics []metastore.NewTopic, validateOnly bool) []metastore.Outcome
	// Partitions is the partition count of a topic that is created.
	Partitions int32
	Now        func() time.Time
	// Letters counts records by outcome.
	Letters        metric.Int64Counter
	Decompression  *decompression.Memory
	DecodeCounters *batch.DecodeCounters
	Logger         zerolog.Logger
}

// Writer writes dead letters. It is safe for concurrent use.
type Writer struct {
	options  Options
	log      zerolog.Logger
	troubles troubles
}

// New returns a Writer.
func New(o Options) *Writer {
	return &Writer{options: o, log: o.Logger.Sample(&zerolog.BurstSampler{Burst: 10, Period: 10 * time.Second})}
}

// Write makes one attempt. The records that it does not finish must be requested again.
func (w *Writer) Write(ctx context.Context, r Request) Result {
	a := &attempt{Writer: w, request: r, pending: cursor{ranges: r.Ranges, next: r.Ranges[0].First}}
	topic, err := w.destination(ctx, &r)
	if refused, is := errors.AsType[refusalError](err); is {
		for err = nil; a.pending.more(); {
			a.drop(a.pending.pop().offset, refused)
		}
	} else if err == nil {
		err = a.writeAll(ctx, topic)
	}
	w.report(ctx, a, err)
	return a.result
}

func (w *Writer) report(ctx context.Context, a *attempt, err error) {
	for outcome, count := range map[string]int64{"written": a.result.Written, "dropped": a.result.Dropped} {
		if count > 0 {
			w.options.Letters.Add(ctx, count, metric.WithAttributes(attribute.String("outcome", outcome)))
		}
	}
	r := &a.request
	if a.result.Dropped > 0 {
		offsets := make([]string, len(a.dropped))
		for i, run := range a.dropped {
			offsets[i] = fmt.Sprintf("%d-%d", run.First, run.Last)
		}
		w.log.Error().Err(a.whyDropped).Str("group", r.Group).Str("topic", r.Source.Topic).Int32("partition", r.Source.Partition).
			Str("dead_letter_topic", r.Settings.Topic).Int64("records", a.result.Dropped).Strs("offsets", offsets).
			Msg("records are dropped without a dead letter")
		w.troubles.noteDrop(r, a.whyDropped)
	}
	if w.troubles.noteAttempt(r, err, a.result.Next > 0) {
		w.log.Warn().Err(err).Str("group", r.Group).Str("dead_letter_topic", r.Settings.Topic).Msg("dead letters could not be written; retrying")
	}
}
