package sharepartition_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/sharepartition"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// store is the coordinator of one share-partition.
type store struct{ state *share.State }

func (s *store) LoadShares(_ context.Context, _ string, loads []share.Load) ([]share.Loaded, error) {
	state, err := loads[0].Apply(s.state, 1)
	if err == nil {
		s.state = &state
	}
	return []share.Loaded{{State: state, Err: err}}, nil
}

func (s *store) WriteShares(_ context.Context, _ string, writes []share.Write) ([]error, error) {
	state, changed, err := writes[0].Apply(s.state)
	if changed {
		s.state = &state
	}
	return []error{err}, nil
}

// load lets the leader of an empty log load a state, and returns what is stored and logged then.
func load(t *testing.T, state *share.State, replaced bool) (*share.State, string) {
	t.Helper()
	coordinator, logged := &store{state}, new(strings.Builder)
	synctest.Test(t, func(t *testing.T) {
		topic := topicdir.Topic{Name: "jobs", ID: uuid.UUID{1}, Partitions: 1}
		volume, err := storage.OpenVolume(vfs.NewMem(0), storage.VolumeOptions{ClusterID: "cluster", ID: "default"})
		must.Succeed(t, err)
		must.Succeed(t, topicdir.CreateAll(t.Context(), volume, []topicdir.Growth{{Topic: topic, New: []int32{0}}}, 0)[0])
		take := func() *storage.Partition {
			engine, err := storage.NewEngine(storage.Options{})
			must.Succeed(t, err)
			t.Cleanup(func() { engine.Close() })
			dir, err := topicdir.OpenPartition(volume, topic, 0, 0)
			must.Succeed(t, err)
			p, err := engine.Take(t.Context(), dir, storage.TakeOptions{Volume: volume, Config: storage.DefaultConfig()})
			must.Succeed(t, err)
			return p
		}
		log := take()
		time.Sleep(time.Millisecond) // the takeover's claim check is recent, but in the past
		if replaced {
			take()
		}
		m := sharepartition.New(sharepartition.Options{
			Store: coordinator, Now: time.Now, Logger: zerolog.New(logged),
			Settings: func(string) groupconfig.Share { return groupconfig.Share{OffsetReset: "latest"} },
		})
		go m.Run(t.Context())
		_, err = m.Open(sharepartition.Source{Group: "workers", Log: log})
		must.Succeed(t, err)
		time.Sleep(time.Second)
	})
	return coordinator.state, logged.String()
}

func TestOnlyTheCurrentLeaderCutsAReset(t *testing.T) {
	for replaced, want := range map[bool]int64{false: 0, true: 7} {
		if got, _ := load(t, new(share.Reset(nil, 7, 0)), replaced); got.End != want {
			t.Errorf("replaced: %t: end offset %d, want %d", replaced, got.End, want)
		}
	}
}

func TestOnlyTheCurrentLeaderCreatesState(t *testing.T) {
	for _, replaced := range []bool{false, true} {
		if got, _ := load(t, nil, replaced); (got == nil) != replaced {
			t.Errorf("replaced: %t: stored %+v", replaced, got)
		}
	}
}

func TestRefusedLoadNamesTheRepair(t *testing.T) {
	if _, logged := load(t, &share.State{LoadedBy: 100}, false); !strings.Contains(logged, "kaas repair-volumes") {
		t.Errorf("logged %s", logged)
	}
}
