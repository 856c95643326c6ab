package interleaving

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const remotePrefix = "p/"

// bucket is the remote store of a run.
type bucket struct {
	store   remote.Store
	network Owner    // of the requests that arrive late
	deleted sync.Map // by logtool.RemoteKey; a DELETE counts from when it is sent, and forever
}

func (b *bucket) open(o *Owner) remote.Store {
	if b.store == nil {
		b.store, b.network.name = remote.NewFS(vfs.NewMem(0)), "network"
	}
	return remotetest.NewFault(b.store, func(_ context.Context, op remotetest.Op) error {
		if o.judging.Load() || op.Kind == remotetest.Get || op.After && op.Kind != remotetest.List {
			return nil
		}
		k, _ := logtool.ParseRemoteKey(strings.TrimPrefix(op.Key, remotePrefix))
		if op.Kind == remotetest.Delete {
			b.deleted.Store(k, true)
		}
		gate, text := o.world.gate, fmt.Sprintf("store %s [%d, %d) of epoch %d", op.Kind, k.Base, k.End, k.Epoch)
		if err := gate.pass(&call{owner: o, text: text}); err != nil || op.Apply == nil || !o.world.plan.Store() {
			return err
		}
		o.work.Go(func() {
			if gate.pass(&call{owner: &b.network, text: text}) == nil {
				_ = op.Apply() // no caller waits for the result
			}
		})
		return context.Canceled // is not retried: the schedule decides when the next attempt comes
	})
}

// Tier runs a pass of tiered storage with these settings, and the least local retention.
func Tier(c storage.RemoteConfig) Step {
	return leaderStep("tier", func(_ *Owner, p *storage.Partition) error {
		config := p.Config()
		r := &config.Remote // not replaced by c: the zeros of a literal mean no limit
		r.Enabled, r.CopyDisabled, r.DeleteOnDisable = c.Enabled, c.CopyDisabled, c.DeleteOnDisable
		r.LocalRetentionAge, r.LocalRetentionBytes = 0, 0
		p.SetConfig(config)
		return p.Tier(context.Background())
	})
}

// compareStore checks that each tiered offset of the newest leader is in an object for which no
// DELETE was sent. It makes the judge read the whole log again.
func (j *judge) compareStore(l *leadership) {
	b, next, end := &j.world.bucket, l.offsets.LogStart, l.partition.Tiers().TieredEnd
	segments, err := logtool.ListRemoteSegments(context.Background(), b.store, remotePrefix)
	for _, s := range segments {
		if _, deleted := b.deleted.Load(s.RemoteKey); !deleted && s.Base <= next {
			next = max(next, s.End)
		}
	}
	if err != nil || next < end {
		j.violatedf("%s has tiered up to %d, and the store keeps no object for offset %d (%v)", l.owner.name, end, next, err)
	}
	if j.world.plan.Crashes == 0 { // a crash may take a new index; see unlessIndexLost
		l.read, l.decided = 0, 0
	}
}

// abortedIn is Partition.AbortedIn for both tiers.
func abortedIn(p *storage.Partition, from, to int64) (all []storage.AbortedTransaction, err error) {
	for ; from < min(to, p.Tiers().LocalStart); from++ {
		section, err := p.ReadWait(context.Background(), from, storage.ReadOptions{AtLeastOneBatch: true, Committed: true})
		if err != nil {
			return nil, err
		}
		found, err := section.Aborted()
		if section.Release(); err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	local, err := p.AbortedIn(from, to)
	return append(all, local...), err
}
