package main

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// moveAwayAndBack takes all leaderships from a running broker, and returns them.
func (l *restartRun) moveAwayAndBack(ctx context.Context) error {
	node, err := l.victim(false)
	if err != nil {
		return err
	}
	first := l.cluster.brokers[0]
	k, isKaas := first.launcher.(kaasLauncher)
	if !isKaas {
		return l.reorderReplicas(ctx, int32(node))
	}
	for _, verb := range []string{"drain", "undrain"} {
		if out, err := exec.CommandContext(ctx, k.binary, "brokers", verb, strconv.Itoa(node), "-b", first.address).CombinedOutput(); err != nil {
			return fmt.Errorf("kaas brokers %s: %w: %s", verb, err, out)
		}
		if err := l.rebalanced(ctx); err != nil {
			return err
		}
	}
	return l.cluster.awaitBalance(ctx, l.topics)
}

// reorderReplicas is Apache Kafka's planned move, which copies nothing.
func (l *restartRun) reorderReplicas(ctx context.Context, node int32) error {
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(l.cluster.addresses()...))
	if err != nil {
		return err
	}
	defer admin.Close()
	topics, err := admin.ListTopicsWithInternal(ctx)
	if err != nil {
		return err
	}
	var away, back kadm.AlterPartitionAssignmentsReq
	topics.EachPartition(func(p kadm.PartitionDetail) {
		if p.Replicas[0] == node {
			away.Assign(p.Topic, p.Partition, slices.Concat(p.Replicas[1:], p.Replicas[:1]))
			back.Assign(p.Topic, p.Partition, p.Replicas)
		}
	})
	for _, order := range []kadm.AlterPartitionAssignmentsReq{away, back} {
		altered, err := admin.AlterPartitionAssignments(ctx, order)
		if err := cmp.Or(err, altered.Error()); err != nil {
			return err
		}
		if err := l.electPreferred(ctx); err != nil {
			return err
		}
	}
	return nil
}

// electPreferred returns when each broker leads its share. Apache Kafka would wait five minutes.
func (l *restartRun) electPreferred(ctx context.Context) error {
	if err := l.cluster.whole(ctx, l.topics); err != nil {
		return err
	}
	if _, isKaas := l.cluster.brokers[0].launcher.(kaasLauncher); isKaas {
		return l.cluster.awaitBalance(ctx, l.topics)
	}
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(l.cluster.addresses()...))
	if err != nil {
		return err
	}
	defer admin.Close()
	if _, err := admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, nil); err != nil {
		return err
	}
	return sleep(ctx, rebalanceTime)
}

// revive starts the brokers that do not run.
func (l *restartRun) revive(ctx context.Context) error {
	for _, s := range l.cluster.brokers {
		if s.running {
			continue
		}
		if err := s.launch(); err != nil {
			return err
		}
		if err := l.electPreferred(ctx); err != nil {
			return err
		}
	}
	return nil
}
