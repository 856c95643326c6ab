package console

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// An open transaction hides all later records of its partition from a consumer of committed records,
// also those that other producers have committed.

// transactionWait is how long a consumer waits for the transactions that are open at its end. A stream
// processor almost always has one, for about 100 ms.
const transactionWait = 2 * time.Second

// stableEnds returns the last stable offsets, once they have reached the wanted ends. It warns of the
// partitions in which that does not happen in time.
func (c *Consumption) stableEnds(ctx context.Context, scout *connection, wanted map[int32]int64) (map[int32]int64, error) {
	deadline := time.Now().Add(transactionWait)
	for {
		stable, err := scout.offsets(ctx, (*kadm.Client).ListCommittedOffsets)
		if err != nil {
			return nil, err
		}
		hidden := between(stable, wanted)
		if len(hidden) == 0 || !time.Now().Before(deadline) {
			c.warnOfHidden(hidden)
			c.cutShort = c.UntilEnd && len(hidden) > 0
			return stable, nil
		}
		if retry.Sleep(ctx, 2*initialBackoff) != nil {
			return nil, ErrInterrupted
		}
	}
}

// between returns the ranges of offsets that are not empty.
func between(starts, ends map[int32]int64) map[int32]span {
	spans := map[int32]span{}
	for partition, start := range starts {
		if start < ends[partition] {
			spans[partition] = span{start, ends[partition]}
		}
	}
	return spans
}

func (c *Consumption) warnOfHidden(hidden map[int32]span) {
	for _, partition := range slices.Sorted(maps.Keys(hidden)) {
		c.Notice(fmt.Sprintf("warning: partition %d: offsets %d to %d are not read, because a transaction is open; "+
			"kaas transactions list --open finds it", partition, hidden[partition].start, hidden[partition].end-1))
	}
}

// explainSilence warns of the open transactions that keep records from coming, once for each.
func (r *reader) explainSilence(ctx context.Context) {
	c := r.consumption
	if !c.ReadCommitted {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	list := func(lister offsetLister) map[int32]int64 {
		listed, _ := lister(kadm.NewClient(r.scout.Client), ctx, c.Topic) // the reader reports partitions that fail
		offsets := map[int32]int64{}
		listed.Each(func(o kadm.ListedOffset) {
			if o.Err == nil && (c.Partition == AllPartitions || o.Partition == c.Partition) {
				offsets[o.Partition] = o.Offset
			}
		})
		return offsets
	}
	ends := list((*kadm.Client).ListEndOffsets) // first, so that no later record counts as hidden
	hidden := between(list((*kadm.Client).ListCommittedOffsets), ends)
	fresh := maps.Clone(hidden)
	maps.DeleteFunc(fresh, func(partition int32, s span) bool {
		before, warned := r.hidden[partition]
		return warned && before.start == s.start
	})
	r.hidden = hidden
	c.warnOfHidden(fresh)
}

// checkShareIsolation warns once if a share group delivers the records of transactions that may be
// aborted. Its isolation level is a setting of the group, which a member cannot choose.
func (r *reader) checkShareIsolation(ctx context.Context, records []*kgo.Record) {
	const key = "share.isolation.level"
	c := r.consumption
	if c.ShareGroup == "" || r.isolationChecked || !slices.ContainsFunc(records, func(r *kgo.Record) bool { return r.Attrs.IsTransactional() }) {
		return
	}
	r.isolationChecked = true
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), answerTime)
	defer cancel()
	config, _ := r.scout.admin().DescribeConfig(ctx, admin.GroupResource(c.ShareGroup), []string{key}) // an ACL may forbid it
	if !slices.ContainsFunc(config.Settings, func(s admin.Setting) bool { return s.Value != nil && *s.Value == "read_committed" }) {
		c.Notice(fmt.Sprintf("warning: the topic has transactions, and a share group gets aborted records too, "+
			"unless you run kaas config set -g GROUP %s=read_committed", key))
	}
}
