package mirror

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// A Java application copies a topic in transactions when its cluster is lost. On the target it may
// repeat work since the last imported offsets, but it skips and reorders nothing.
func TestMirrorFailoverOfAnExactlyOncePipeline(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	source, sourceBroker := startKaas(t, sourceOptions())
	target, _ := startKaas(t, targetOptions())
	startCopier := func(s *site) *harness.Process {
		return harness.Launch(t, harness.Java(t, harness.Java43, "Copier", "from=input", "to=output", "instances=1",
			"group.id=copier", "max.poll.records=5", "bootstrap.servers="+s.address), nil)
	}
	sent := 0
	feed := func(producer *kgo.Client, rounds int) {
		for range rounds * loadPartitions {
			produce(t, producer, "input", int32(sent%loadPartitions), strconv.Itoa(sent))
			sent++
		}
	}
	source.createTopic("input", loadPartitions)
	source.createTopic("output", loadPartitions)
	copier, producer := startCopier(source), source.newClient(kgo.ProducerBatchCompression(kgo.NoCompression()))
	feed(producer, 10)
	testwait.Until(t, mirrorcli.Timeout, "the copier has committed", func() bool { return source.committed("copier", "input") > 0 })
	mirror := mirrorcli.Create(t, source.address, target.address, "--max-bytes-per-second", "100000")
	testwait.Until(t, mirrorcli.Timeout, "offsets are imported", func() bool { return target.committed("copier", "input") > 0 })

	// The input keeps arriving on the target, while the output of partition 0 waits behind a backlog.
	for range 200 {
		produce(t, producer, "output", 0, strings.Repeat("x", 25_000))
	}
	safe := source.ends("input")[0]
	testwait.Until(t, mirrorcli.Timeout, "the mirror has read newer offsets", func() bool {
		feed(producer, 3)
		return target.committed("copier", "input") > safe || strings.Contains(mirror.Run("describe"), "waiting for the records of")
	})
	sourceBroker.Kill(t)
	copier.Kill()

	imported := target.committed("copier", "input")
	mirror.Run("promote", "--all", "--force")
	feed(target.newClient(), 10)
	startCopier(target)
	inputs := target.records("input")
	harness.Eventually(t, mirrorcli.Timeout, func() (err error) {
		for partition, output := range target.records("output") {
			err = errors.Join(err, copiedInOrder(inputs[partition], output))
		}
		return err
	})
	copies := map[string]int{}
	for _, r := range target.records("output")[0] {
		copies[string(r.Value)]++
	}
	for _, r := range inputs[0][:imported] {
		if n := copies[string(r.Value)]; n != 1 {
			t.Fatalf("offset %d is below the imported offset %d, and has %d copies", r.Offset, imported, n)
		}
	}
}

// copiedInOrder allows repeats, and copies of records that were lost with the source.
func copiedInOrder(input, output []*kgo.Record) error {
	first := map[string]int{}
	for i, r := range slices.Backward(output) {
		first[string(r.Value)] = i
	}
	previous := -1
	for _, r := range input {
		at, found := first[string(r.Value)]
		if !found || at < previous {
			return fmt.Errorf("the copy of partition %d offset %d is missing or out of order", r.Partition, r.Offset)
		}
		previous = at
	}
	return nil
}

// The target is promoted while it lacks a record. Later the old source follows it, and takes over
// again.
func TestMirrorFailoverAndFailback(t *testing.T) {
	t.Parallel()
	primary, primaryBroker := startKaas(t, sourceOptions())
	standby, standbyBroker := startKaas(t, targetOptions())
	primary.createTopic("orders", 1)
	for range 3 { // leader epochs that the standby would also use, if it did not skip them
		primaryBroker.Kill(t)
		primaryBroker.Resume(t)
		primary.ends("orders")
	}
	early := standby.newClient()
	earlyID, _, err := early.ProducerID(t.Context())
	must.Succeed(t, err)
	if id := primary.write("orders", 0, "a").ProducerID; id != earlyID {
		t.Fatalf("the test needs equal producer ids, and got %d and %d", id, earlyID)
	}
	mirror := mirrorcli.Create(t, primary.address, standby.address)
	standby.catchUp(primary, "orders")
	standbyBroker.Kill(t)
	lost := primary.write("orders", 0, "lost")
	lostEpoch := primary.batches("orders", 0, lost.Offset)[0].LeaderEpoch()
	primaryBroker.Kill(t)
	standbyBroker.Resume(t)
	mirror.Run("promote", "--all", "--force")

	produce(t, early, "orders", 0, "b") // has the id and the sequence of a, and is no duplicate
	if id := standby.write("orders", 0, "c").ProducerID; id < lost.ProducerID+1_000_000 {
		t.Errorf("a new producer got id %d, which is close to the source's %d", id, lost.ProducerID)
	}
	standby.wantLog("orders", "0:a", "1:b", "2:c")
	epochs, err := standby.admin.OffsetForLeaderEpoch(t.Context(), kadm.OffsetForLeaderEpochRequest{"orders": {0: lostEpoch}})
	must.Succeed(t, err)
	if got := epochs["orders"][0]; got.Err != nil || got.EndOffset != 1 {
		t.Errorf("a consumer of the lost record must rewind to offset 1, and is told %+v", got)
	}

	primaryBroker.Resume(t)
	back := mirrorcli.Create(t, standby.address, primary.address)
	back.AwaitTopic("orders", "blocked")
	primary.wantLog("orders", "0:a", "1:lost")
	back.Run("resync", "orders")
	primary.wantSameBytes(standby, "orders", nil)
	back.Run("promote", "--all", "--force")
	primary.write("orders", 0, "d")
	primary.wantLog("orders", "0:a", "1:b", "2:c", "3:d")
}

// A group moves before the promotion. Its commits on the target win over later ones on the source.
func TestMirrorKeepsLocalCommits(t *testing.T) {
	testtier.Soak(t)
	t.Parallel()
	source, _ := startKaas(t, sourceOptions())
	target, targetBroker := startKaas(t, targetOptions())
	source.createTopic("orders", 1)
	source.write("orders", 0, "a", "b", "c", "d")
	source.commit("moved", "orders", 1)
	source.commit("stayed", "orders", 1)
	mirror := mirrorcli.Create(t, source.address, target.address)
	mirror.AwaitGroup("moved", "current")

	consumer := target.newClient(kgo.ConsumerGroup("moved"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	fetches := consumer.PollRecords(bounded(t), 1)
	must.Succeed(t, fetches.Err())
	must.Succeed(t, consumer.CommitRecords(t.Context(), fetches.Records()...))
	consumer.Close()
	targetBroker.Kill(t)
	source.commit("moved", "orders", 4)
	source.commit("stayed", "orders", 4)
	targetBroker.Resume(t)
	testwait.Until(t, mirrorcli.Timeout, "the next offsets are imported", func() bool { return target.committed("stayed", "orders") == 4 })
	mirror.AwaitGroup("moved", "local")
	if got := target.committed("moved", "orders"); got != 2 {
		t.Errorf("the group is at offset %d, want 2", got)
	}
}
