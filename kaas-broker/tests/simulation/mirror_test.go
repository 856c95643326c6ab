package simulation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// A mirror is created, copies a busy topic, and is promoted and deleted, each under faults. Every
// record keeps its offset, a planned promotion loses no record and no group offset, and a forced one
// loses nothing that a consumer has read.
func TestMirror(t *testing.T) { bubble.Play(t, 3, playMirror) }

const (
	mirrorName  = "old"
	movingGroup = "moving"
	// promotionTime is about how long a planned promotion takes.
	promotionTime = 12 * time.Second
)

// migration moves the topic and a group from a source to the cluster of its run.
type migration struct {
	*run
	source *run
	random *rand.Rand
	faults int
}

func playMirror(t *testing.T, seed uint64) {
	target := New(t, seed, 3, "kaas.mirror.allowed.networks=10.0.0.0/8")
	defer func() {
		if target.End(); t.Failed() {
			t.Log(target.History())
		}
	}()
	m := &migration{
		run:    &run{t: t, seed: seed, cluster: target, records: newLedger(t, steady, partitions)},
		source: &run{t: t, seed: seed, cluster: target.NewSource(), records: newLedger(t, steady, partitions)},
		random: rand.New(rand.NewPCG(seed, 1)),
	}
	defer m.source.cluster.End()
	forced, blocked := seed%3 == 0, seed%5 == 2
	if !m.source.createSteady() || blocked && !m.createSteady() {
		return
	}
	stopProducer := inBackground(func(ctx context.Context) { m.source.produce(ctx, firstProducer) })
	if m.create(blocked); t.Failed() {
		stopProducer()
		return
	}
	stopObserver := inBackground(m.observe)
	m.underFaults(5*time.Second, func() {
		time.Sleep(randomDuration(m.random, 0, 5*time.Second))
		m.source.cluster.Happen(Trouble{Kind: PowerOff, Node: 1, For: time.Second})
	})
	if forced {
		m.underFaults(50*time.Millisecond, func() { m.promote(adminapi.KeyForcePromote) })
		stopProducer()
	} else {
		stopProducer()
		m.promotePlanned()
	}
	copied := m.expectSourceRecords()

	stopProducer = inBackground(func(ctx context.Context) { m.produce(ctx, secondProducer) })
	m.underFaults(50*time.Millisecond, func() { m.change(map[string]string{adminapi.KeyDelete: "true"}) })
	stopProducer()
	m.judge(m.records)
	stopObserver()
	t.Logf("seed %d: %d kills and freezes, %d of %d records copied, %d written after the promotion",
		seed, m.faults, copied, m.source.records.Acks(), m.records.Acks())
}

func inBackground(work func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { work(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// underFaults takes a step while two brokers are killed or frozen, and something else goes wrong.
func (m *migration) underFaults(within time.Duration, step func()) {
	schedule := make(Schedule, 3)
	for i := range schedule {
		schedule[i] = NewTrouble(m.random, m.cluster.Size(), 8*time.Second)
		schedule[i].Begin = randomDuration(m.random, 0, within)
		if i > 0 {
			schedule[i].Kind = []Kind{Kill, PowerOff, Freeze, Replace}[m.random.IntN(4)]
			m.faults++
		}
	}
	var troubles sync.WaitGroup
	defer troubles.Wait()
	troubles.Go(func() { m.cluster.Play(schedule) })
	step()
}

// create starts the copy, with a resync if the topic exists here.
func (m *migration) create(blocked bool) {
	m.awaitController()
	m.underFaults(100*time.Millisecond, func() {
		m.change(map[string]string{adminapi.KeyCreate: "true", adminapi.KeySource: "bootstrap.servers=" + m.source.cluster.Process(1).Address()})
	})
	if blocked {
		m.awaitState(adminapi.StateBlocked)
		m.underFaults(50*time.Millisecond, func() { m.change(map[string]string{adminapi.KeyResync: uuid.UUID(m.steadyID).String()}) })
	}
	m.awaitState(adminapi.StateMirroring)
}

// promote adds faults between the change of the assignment and that of the manifests.
func (m *migration) promote(key string) {
	var request sync.WaitGroup
	defer request.Wait()
	request.Go(func() { m.change(map[string]string{key: adminapi.AllTopics}) })
	for deadline := time.Now().Add(waitTimeout); !m.promotionIsStored() && time.Now().Before(deadline); {
		time.Sleep(5 * time.Millisecond)
	}
	m.underFaults(10*time.Millisecond, func() { m.awaitState(adminapi.StatePromoted) })
}

func (m *migration) promotionIsStored() bool {
	a, err := m.cluster.Assignment()
	if err != nil {
		return false
	}
	row, found := a.Named(steady)
	return found && !row.Mirror.Follows()
}

func (m *migration) promotePlanned() {
	want := m.source.steadyEnds()
	m.source.repeat("commit an offset", func(ctx context.Context, client *kgo.Client) error {
		request := kmsg.NewPtrOffsetCommitRequest()
		request.Group, request.Topics = movingGroup, []kmsg.OffsetCommitRequestTopic{{
			Topic: steady, TopicID: m.source.steadyID, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: want[0], LeaderEpoch: -1}},
		}}
		response, err := request.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
	})
	m.underFaults(promotionTime, func() { m.promote(adminapi.KeyPromote) })
	if got := m.steadyEnds(); !slices.Equal(got, want) {
		m.t.Errorf("promoted at %v, and the source ends at %v", got, want)
	}
	m.repeat("fetch the offset", func(ctx context.Context, client *kgo.Client) error {
		response, err := (&kmsg.OffsetFetchRequest{Group: movingGroup}).RequestWith(ctx, client)
		if err != nil {
			return err
		}
		if response.ErrorCode == 0 && (len(response.Topics) != 1 || response.Topics[0].Partitions[0].Offset != want[0]) {
			m.t.Errorf("the group has %+v, and on the source offset %d", response.Topics, want[0])
		}
		return kerr.ErrorForCode(response.ErrorCode)
	})
}

// expectSourceRecords tells the ledger what the source has below the promoted offsets.
func (m *migration) expectSourceRecords() (copied int) {
	promoted, next := m.steadyEnds(), make([]int64, partitions)
	client := m.source.reader(judge, steady, partitions)
	defer client.Close()
	m.await("reading the source", func(ctx context.Context) {
		for ctx.Err() == nil && !slices.Equal(next, promoted) {
			client.PollFetches(ctx).EachRecord(func(record *kgo.Record) {
				if record.Offset < promoted[record.Partition] {
					m.records.Read(record)
					next[record.Partition], copied = record.Offset+1, copied+1
				}
			})
		}
	}, client.Close)
	return copied
}

func (m *migration) change(keys map[string]string) {
	m.repeat(fmt.Sprint("change the mirror: ", keys), func(ctx context.Context, client *kgo.Client) error {
		broker, err := route.Any(ctx, client)
		if err != nil {
			return err
		}
		_, err = route.Call(ctx, broker, adminapi.OpChangeMirror, adminapi.MirrorChange{Name: mirrorName, Keys: keys})
		if keys[adminapi.KeyDelete] != "" && errors.Is(err, kerr.ResourceNotFound) {
			return nil // by an attempt whose response was lost
		}
		return err
	})
}

func (m *migration) awaitController() {
	m.repeat("list the mirrors", func(ctx context.Context, client *kgo.Client) error {
		_, err := mirrorStatus(ctx, client, "")
		return err
	})
}

func (m *migration) awaitState(state adminapi.MirrorState) {
	m.repeat("wait until the topic is "+string(state), func(ctx context.Context, client *kgo.Client) error {
		all, err := mirrorStatus(ctx, client, mirrorName)
		if err == nil && (len(all[0].Topics) != 1 || all[0].Topics[0].State != state) {
			return fmt.Errorf("the mirror is %+v", all[0])
		}
		return err
	})
}

func mirrorStatus(ctx context.Context, client *kgo.Client, name string) ([]adminapi.MirrorStatus, error) {
	broker, err := route.Any(ctx, client)
	if err != nil {
		return nil, err
	}
	return route.Call(ctx, broker, adminapi.OpDescribeMirrors, adminapi.MirrorQuery{Name: name})
}

func (r *run) steadyEnds() (all []int64) {
	r.repeat("list the offsets", func(ctx context.Context, client *kgo.Client) error {
		all = ends(ctx, client, steady, partitions)
		return ctx.Err()
	})
	return all
}

// repeat calls attempt until it succeeds. The deadline leaves time for the faults beside it.
func (r *run) repeat(what string, attempt func(context.Context, *kgo.Client) error) {
	client := r.client(administrator)
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 2*waitTimeout)
	defer cancel()
	var err error
	for ; ctx.Err() == nil; time.Sleep(250 * time.Millisecond) {
		if err = attempt(ctx, client); err == nil {
			r.cluster.Notef("%s: done", what)
			return
		}
	}
	r.t.Errorf("%s: %v", what, err)
}
