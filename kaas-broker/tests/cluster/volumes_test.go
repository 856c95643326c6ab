package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// storage is the volumes of a cluster, as configured on the brokers.
type storage struct{ paths []string }

// makeStorage names three volumes: the data directory dir and two others.
func makeStorage(t *testing.T, dir string) *storage {
	t.Helper()
	s := &storage{paths: []string{dir, t.TempDir(), t.TempDir()}}
	for _, local := range s.paths[1:] { // beside a shared data directory, they could be missing mounts
		harness.Init(t, local)
	}
	return s
}

func (s *storage) flags() []string {
	return []string{"--log-dirs", fmt.Sprintf("bulk=%s,fast=%s", s.paths[1], s.paths[2])}
}

// mover has the partitions of a topic go from volume to volume while everything else happens.
type mover struct {
	faultRun *faultRun
	client   *kgo.Client
	homes    map[int32]string // volume that each partition was seen on last
	moves    int              // that were seen to end
}

func (l *faultRun) newMover() *mover {
	return &mover{faultRun: l, client: connect(l.t, l.cluster.Bootstrap(), kgo.RequestRetries(0)), homes: map[int32]string{}}
}

// move asks for one move after the other until ctx ends. Whatever is asked for while brokers die
// may be forgotten: a move is not guaranteed.
func (l *faultRun) move(ctx context.Context, topic string) *mover {
	m := l.newMover()
	random := rand.New(rand.NewPCG(l.random.Uint64(), 0))
	l.others.Go(func() {
		for ctx.Err() == nil {
			m.look(ctx, topic)
			m.ask(ctx, topic, random.Int32N(partitions), l.storage.paths[random.IntN(len(l.storage.paths))])
			time.Sleep(20 * time.Millisecond)
		}
	})
	return m
}

// ask sends the request to each broker: only the leader does not refuse it.
func (m *mover) ask(ctx context.Context, topic string, partition int32, path string) {
	request := kmsg.NewPtrAlterReplicaLogDirsRequest()
	wanted := kmsg.NewAlterReplicaLogDirsRequestDirTopic()
	wanted.Topic, wanted.Partitions = topic, []int32{partition}
	dir := kmsg.NewAlterReplicaLogDirsRequestDir()
	dir.Dir, dir.Topics = path, append(dir.Topics, wanted)
	request.Dirs = append(request.Dirs, dir)
	for id := range m.faultRun.cluster.Brokers {
		answered, err := request.RequestWith(ctx, m.client.Broker(id+1))
		if err != nil {
			continue // that broker is down
		}
		for _, topic := range answered.Topics {
			for _, p := range topic.Partitions {
				err := kerr.ErrorForCode(p.ErrorCode)
				var refusal *kerr.Error
				if errors.As(err, &refusal) && !refusal.Retriable && !errors.Is(err, kerr.ReplicaNotAvailable) {
					m.faultRun.t.Errorf("move of %s-%d to %s: %v", topic.Topic, p.Partition, path, err)
				}
			}
		}
	}
}

// look counts the moves that have ended.
func (m *mover) look(ctx context.Context, topic string) {
	request := kmsg.NewPtrDescribeLogDirsRequest()
	wanted := kmsg.NewDescribeLogDirsRequestTopic()
	wanted.Topic = topic
	for p := range int32(partitions) {
		wanted.Partitions = append(wanted.Partitions, p)
	}
	request.Topics = append(request.Topics, wanted)
	for id := range m.faultRun.cluster.Brokers {
		answered, err := request.RequestWith(ctx, m.client.Broker(id+1))
		if err != nil {
			continue
		}
		for _, dir := range answered.Dirs {
			for _, topic := range dir.Topics {
				for _, p := range topic.Partitions {
					if p.IsFuture {
						continue
					}
					if before := m.homes[p.Partition]; before != "" && before != dir.Dir {
						m.moves++
					}
					m.homes[p.Partition] = dir.Dir
				}
			}
		}
	}
}

// TestMovesUnderLoad is a run in which every partition goes from volume to volume all the time.
func TestMovesUnderLoad(t *testing.T) {
	if !testtier.Race() { // the cluster-race suite runs it in every tier
		testtier.Change(t)
	}
	random := seeded(t)
	dir := t.TempDir()
	disks := makeStorage(t, dir)
	c := harness.StartCluster(t, 3, harness.Options{Dir: dir, Flags: disks.flags(), Overrides: map[string]string{
		"group.initial.rebalance.delay.ms": "0", "log.segment.bytes": "1000000",
	}})
	l := &faultRun{t: t, cluster: c, settle: func() { c.Settle(t) }, random: random, storage: disks}
	l.play(0)
	if l.moves == 0 {
		t.Error("no partition has moved")
	}
}
