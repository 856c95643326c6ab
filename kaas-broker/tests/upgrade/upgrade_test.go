package upgrade

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

func TestDataOfEachReleaseOpens(t *testing.T) {
	harness.NeedKaas(t)
	for _, release := range harness.Releases(t) {
		t.Run(release.String(), func(t *testing.T) {
			f, dir := restore(t, release)
			f.check(t, dir, f.nodes(t, dir))
		})
	}
}

// A copy through an object store has no empty directories: no claims, counters or heartbeats.
func TestCopyWithoutEmptyDirectoriesOpens(t *testing.T) {
	harness.NeedKaas(t)
	releases := harness.Releases(t)
	if !testtier.Soaking() {
		releases = releases[len(releases)-1:]
	}
	for _, release := range releases {
		t.Run(release.String(), func(t *testing.T) {
			f, dir := restore(t, release)
			var directories []string
			must.Succeed(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
				if err == nil && entry.IsDir() {
					directories = append(directories, path)
				}
				return err
			}))
			for _, path := range slices.Backward(directories) {
				_ = os.Remove(path) // fails unless it is empty
			}
			f.check(t, dir, f.nodes(t, dir))
		})
	}
}

// check starts this build twice: the second start reads what the first has converted.
func (f *fixture) check(t *testing.T, dir string, nodes []node) {
	t.Helper()
	if f.Release.HasLevel4() {
		f.start(t, filepath.Join(dir, sourceDir), []node{{address: sourceAddress, flags: sourceFlags}})
	}
	first := f.start(t, dir, nodes)
	c := connect(t, first.address("PLAINTEXT"))
	c.compare(f.Seen)
	c.kafka.Close()
	first.stop()

	second := f.start(t, dir, nodes)
	c = connect(t, second.address("PLAINTEXT"))
	c.compare(f.Seen)
	f.continueClients(c)
	if f.isCluster() {
		checkAccess(t, second.address("SASL_PLAINTEXT"))
	}
}

func (f *fixture) continueClients(c *client) {
	f.continueProducer(c)
	f.continueTransactions(c)
	c.do(&kmsg.HeartbeatRequest{Group: activeGroup, MemberID: f.Member.ID, Generation: f.Member.Generation})
	c.commit(activeGroup, f.Member, orders, 7)
	if f.Release.HasLevel3() {
		f.continueLevel3(c.kafka4())
	}
	if f.Release.HasLevel4() {
		f.continueLevel4(c)
	}
	if f.Release.HasSnapshots() {
		f.continueSnapshots(c)
	}
	if f.Release.HasLevel5() {
		f.continueLevel5(c)
	}
}

func (f *fixture) continueProducer(c *client) {
	sender := *f.Producers[idempotent]
	end := c.listOffset(orders, latest, readUncommitted)
	withSequence := func(sequence int32) batch {
		p := sender
		p.Sequence = sequence
		return batch{to: orders, from: &p, at: f.Started, records: []string{"order 4=placed"}}
	}
	if offset := c.produce(withSequence(sender.Sequence - 1)); offset != end-1 {
		c.t.Errorf("a retry of the last batch got offset %d, want %d", offset, end-1)
	}
	if _, err := c.send(c.produceRequest(withSequence(sender.Sequence + 1))); !errors.Is(err, kerr.OutOfOrderSequenceNumber) {
		c.t.Errorf("a batch behind a gap in the sequence: %v", err)
	}
	if offset := c.produce(withSequence(sender.Sequence)); offset != end {
		c.t.Errorf("the next batch got offset %d, want %d", offset, end)
	}
	fresh := c.newProducer(nil)
	for name, p := range f.Producers {
		if fresh.ID <= p.ID {
			c.t.Errorf("new producer id %d is not above %d of %s", fresh.ID, p.ID, name)
		}
	}
}

func (f *fixture) continueTransactions(c *client) {
	for _, id := range []string{toCommit, toAbort} {
		p := *f.Producers[id]
		c.produce(batch{to: payments, from: &p, at: f.Started, records: []string{id + "=after"}})
		c.end(&p, id == toCommit)
	}
	want := lines{"committed=1", toCommit + "=before", "committed=3", toCommit + "=after"}
	if err := difference("committed records", c.committed(payments), want); err != nil {
		c.t.Error(err)
	}
	if stable, end := c.listOffset(payments, latest, readCommitted), c.listOffset(payments, latest, readUncommitted); stable != end {
		c.t.Errorf("last stable offset %d, high watermark %d", stable, end)
	}
	for p, want := range map[partition]int64{orders: pendingOffset, refunds: 3} {
		if offset, err := c.stableOffset(transactionalGroup, p); offset != want || err != nil {
			c.t.Errorf("committed offset of %s: %d, %v; want %d", p, offset, err, want)
		}
	}
}
