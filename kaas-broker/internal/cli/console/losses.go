package console

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// losses counts the written records that will not have the effect that their author expects.
type losses struct {
	production *Production
	partitions int
	config     topicconfig.Effective
	known      bool // config has been read

	idleTombstones, hashedTombstones, moved, expired, restamped atomic.Int64
}

// newLosses reads the topic's configuration only for input that can have tombstones or timestamps.
func newLosses(ctx context.Context, client *admin.Client, p *Production, partitions int) *losses {
	l := &losses{production: p, partitions: partitions}
	if !p.JSON && !p.Tombstones && !p.EmptyAsNull {
		return l
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	config, err := client.Cleanup(ctx, p.Topic)
	l.config, l.known = config, err == nil
	return l
}

// intent is what the input says of a record. The client overwrites both fields in the record.
type intent struct {
	partition int32 // AllPartitions if the input names none
	timestamp time.Time
}

// count is called for each acknowledged record.
func (l *losses) count(r *kgo.Record, wanted intent) {
	p := l.production
	compacted := l.config.Compact || !l.known && p.Tombstones
	hashed := r.Key != nil && p.Partition == AllPartitions && l.partitions > 1
	switch {
	case p.Tombstones && !compacted:
		l.idleTombstones.Add(1)
	case !compacted || !hashed || wanted.partition == r.Partition:
	case wanted.partition != AllPartitions:
		l.moved.Add(1)
	case r.Value == nil:
		l.hashedTombstones.Add(1)
	}
	expires := l.config.Delete && l.config.RetentionAge >= 0
	switch {
	case !l.known || wanted.timestamp.IsZero():
	case l.config.AppendTime:
		l.restamped.Add(1)
	case expires && wanted.timestamp.UnixMilli() >= 0 && time.Since(wanted.timestamp) > l.config.RetentionAge:
		l.expired.Add(1)
	}
}

func (l *losses) warn(notice func(string)) {
	topic := l.production.Topic
	for _, kind := range []struct {
		count      int64
		noun, text string
	}{
		{l.idleTombstones.Load(), "tombstone", "will delete nothing, because the cleanup.policy of " + topic + " lacks compact"},
		{l.hashedTombstones.Load(), "tombstone", "will delete nothing in other partitions, where another client or an earlier partition count " +
			"may have put the key; kaas consume --key finds its partitions, and --partition chooses one"},
		{l.moved.Load(), "record", "went to another partition than the input names, and will not replace a key's values there; " +
			"copy each partition with --partition"},
		{l.expired.Load(), "record", fmt.Sprintf("will expire, because the timestamps are older than the %s of retention.ms", admin.AgeText(l.config.RetentionAge))},
		{l.restamped.Load(), "record", "got the broker's time instead of the input's, because message.timestamp.type is LogAppendTime"},
	} {
		if kind.count > 0 {
			notice("warning: " + admin.Counted(kind.count, kind.noun) + " " + kind.text)
		}
	}
}
