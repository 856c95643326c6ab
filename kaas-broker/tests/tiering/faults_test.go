package tiering

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/s3rig"
)

func TestBrokerFailures(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(harness.Seed(t), 0))
	volumes := []string{t.TempDir(), t.TempDir()}
	c := startCluster(t, 3, "--log-dirs", fmt.Sprintf("a=%s,b=%s", volumes[0], volumes[1]))
	l := c.startLoad()
	rounds := 1
	if testtier.Soaking() {
		rounds = harness.Rounds(4, 30)
	}
	var readers []*reader
	for round := range rounds {
		c.Resume(t)
		for _, fault := range []func(){
			func() { c.move(volumes[round%2]) },
			func() { c.depose(c.leader(random.Int32N(partitions))) },
			func() { c.leader(random.Int32N(partitions)).Kill(t) },
		} {
			c.awaitOffload()
			readers = append(readers, c.startReader(offsets{}))
			fault()
			l.awaitCommits()
		}
	}
	all := l.finish()
	for _, r := range readers {
		r.expect(all)
	}
	c.move(c.options.Dir) // a leader looks for orphans after its takeover, and then only once a day
	c.awaitNoOrphans()
	starts := c.offsets(logEnd)
	for partition := range starts {
		starts[partition] /= 2
	}
	c.deleteRecords(starts)
	c.awaitDeletion(starts, starts)
	c.startReader(starts).expect(all)
	c.disable()
}

// depose freezes a leader with uploads in flight, which arrive when its successor is uploading.
func (c *cluster) depose(b *harness.Broker) {
	c.inject(s3rig.Hang)
	b.Freeze(c.t)
	c.Settle(c.t)
	c.proxy.Set(s3rig.None)
	b.Thaw(c.t)
}

// inject sets a fault of the store, and waits until it has hit a request for each partition.
func (c *cluster) inject(fault s3rig.Fault) {
	c.t.Helper()
	want := c.proxy.Faulted.Load() + partitions
	c.proxy.Set(fault)
	harness.Eventually(c.t, timeout, func() error {
		if c.proxy.Faulted.Load() < want {
			return errors.New("the brokers make no requests")
		}
		return nil
	})
}

func (c *cluster) move(volume string) {
	c.t.Helper()
	var all kadm.TopicsSet
	all.Add(topic, 0, 1, 2)
	harness.Eventually(c.t, timeout, func() error {
		_, alterErr := c.admin.AlterAllReplicaLogDirs(c.t.Context(), kadm.AlterReplicaLogDirsReq{volume: all})
		described, err := c.admin.DescribeAllLogDirs(c.t.Context(), all)
		moved := map[int32]bool{}
		for _, dirs := range described {
			for partition, p := range dirs[volume].Topics[topic] {
				if !p.IsFuture {
					moved[partition] = true
				}
			}
		}
		if len(moved) < partitions {
			return errors.Join(alterErr, err, fmt.Errorf("only %v have moved", moved))
		}
		return nil
	})
}

func (c *cluster) deleteRecords(starts offsets) {
	c.t.Helper()
	var request kadm.Offsets
	for partition, start := range starts {
		request.AddOffset(topic, int32(partition), start, -1)
	}
	harness.RetryLeaderChanges(c.t, timeout, func() error {
		deleted, err := c.admin.DeleteRecords(c.t.Context(), request)
		return errors.Join(err, deleted.Error())
	})
}

// disable turns tiering off with uploads in flight. The local records must stay, and no object.
func (c *cluster) disable() {
	c.t.Helper()
	c.awaitOffload()
	starts := c.offsets(localStart)
	c.proxy.Set(s3rig.Hang)
	c.startLoad().stop()
	local := c.startReader(starts).wait()
	altered, err := c.admin.AlterTopicConfigs(c.t.Context(), []kadm.AlterConfig{
		{Name: "remote.storage.enable", Value: new("false")}, {Name: "remote.log.delete.on.disable", Value: new("true")},
	}, topic)
	must.Succeed(c.t, err)
	must.Succeed(c.t, altered[0].Err)
	c.proxy.Set(s3rig.None)
	c.awaitDeletion(starts, c.offsets(logEnd))
	c.startReader(starts).expect(local)
}

// awaitDeletion waits until the logs begin at starts, and no object ends at or below upTo.
func (c *cluster) awaitDeletion(starts, upTo offsets) {
	c.t.Helper()
	c.await(logStart, starts)
	harness.Eventually(c.t, timeout, func() error {
		for partition, keys := range c.segments() {
			if len(keys) > 0 && keys[0].End <= upTo[partition] {
				return fmt.Errorf("partition %d starts at %d, and still has %v", partition, starts[partition], keys[0])
			}
		}
		return nil
	})
	if got := c.offsets(logStart); got != starts {
		c.t.Errorf("the logs start at %v, want %v", got, starts)
	}
}

// awaitNoOrphans waits until each tiered offset is in exactly one object.
func (c *cluster) awaitNoOrphans() {
	c.t.Helper()
	harness.Eventually(c.t, timeout, func() error {
		next, last := c.offsets(logStart), c.offsets(lastTiered)
		for p, keys := range c.segments() {
			for i, key := range keys {
				if key.Base > next[p] || i > 0 && key.Base < next[p] {
					return fmt.Errorf("partition %d: %v does not begin at %d", p, key, next[p])
				}
				next[p] = key.End
			}
			if next[p] != last[p]+1 {
				return fmt.Errorf("partition %d: objects end at %d, and the last tiered offset is %d", p, next[p], last[p])
			}
		}
		return nil
	})
}

// The fault lasts until everything else has succeeded, so whatever waits for the store times out.
func TestStoreOutage(t *testing.T) {
	t.Parallel()
	for _, fault := range []s3rig.Fault{s3rig.Hang, s3rig.Refuse, s3rig.Corrupt} {
		t.Run(string(fault), func(t *testing.T) {
			if fault != s3rig.Hang {
				testtier.Soak(t)
			}
			t.Parallel()
			c := startCluster(t, 3)
			l := c.startLoad()
			c.awaitOffload()
			c.inject(fault)
			tailStart := c.offsets(logEnd)
			if testtier.Soaking() { // beyond every timeout of a request, and of the ownership
				time.Sleep(time.Duration(harness.Rounds(130, 600)) * time.Second)
			}
			cold := c.startReader(offsets{})
			l.awaitCommits()
			c.Controller(t).Kill(t)
			c.Settle(t)
			c.createTopic("created")
			l.awaitCommits()
			tail := c.startReader(tailStart)
			tail.wait()

			c.proxy.Set(s3rig.None)
			all := l.finish()
			cold.expect(all)
			tail.expect(all)
		})
	}
}
