package oldcluster_test

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/oldcluster"
)

func TestBrokerServesTheOldCluster(t *testing.T) {
	dir := t.TempDir()
	spec := oldcluster.Spec{Seed: harness.Seed(t), Scale: 0.01, Topics: []string{"a", "b"}, Partitions: 10}
	if err := oldcluster.Write(t.Context(), dir, spec); err != nil {
		t.Fatal(err)
	}
	if oldcluster.Write(t.Context(), dir, spec) == nil {
		t.Error("an existing cluster was overwritten")
	}
	for partition := range spec.Partitions {
		if files, _ := filepath.Glob(fmt.Sprintf("%s/b/*/%d/*.log", dir, partition)); len(files) != spec.Segments(partition) {
			t.Errorf("partition %d has %d segments, want %d", partition, len(files), spec.Segments(partition))
		}
	}
	cluster := harness.StartCluster(t, 1, harness.Options{Dir: dir})
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"b": {2: kgo.NewOffset().AtStart()}}))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	admin := kadm.NewClient(client)
	harness.Eventually(t, time.Minute, func() error {
		groups, groupsErr := admin.ListGroups(ctx)
		offsets, offsetsErr := admin.FetchOffsets(ctx, "console-consumer-7")
		ids, idsErr := admin.ListTransactions(ctx, nil, nil)
		producers, producersErr := admin.DescribeProducers(ctx, kadm.TopicsSet{"b": {0: {}}})
		users, usersErr := admin.DescribeUserSCRAMs(ctx)
		got := [...]int{len(groups), len(offsets.Sorted()), len(ids), len(producers.SortedProducers()), len(users)}
		if err := cmp.Or(groupsErr, offsetsErr, idsErr, producersErr, usersErr); err != nil || got == [...]int{50, 20, 100, 100, 10} {
			return err
		}
		return fmt.Errorf("groups, offsets of one, transactional ids, producers and users: %v", got)
	})
	if groups, err := admin.ListGroupsByType(ctx, []string{"streams"}); err != nil || len(groups) != 5 {
		t.Errorf("streams groups: %v, %v", groups, err)
	}
	for epochs := map[int32]bool{}; len(epochs) < spec.Segments(2); {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("after %d leader epochs: %v", len(epochs), err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if epochs[r.LeaderEpoch] = true; r.Attrs.IsTransactional() {
				t.Errorf("the aborted record %d is visible", r.Offset)
			}
		})
	}
}

func TestLastReleaseServesTheOldCluster(t *testing.T) {
	dir := t.TempDir()
	if err := oldcluster.Write(t.Context(), dir, oldcluster.Spec{Scale: 0.002, Topics: []string{"a"}, Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	cluster := harness.StartCluster(t, 1, harness.Options{Dir: dir, Binary: harness.LastRelease(t).Binary(t)})
	harness.Command{Program: harness.Binary(t), Arguments: []string{"groups", "describe", "console-consumer-0", "streams-application-9", "-b", cluster.Bootstrap()}}.Run(t)
}
