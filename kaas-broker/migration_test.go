package broker_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// oldFormats are those in which v0.0.10 can leave a cluster.
var oldFormats = map[string]clusterdir.Format{
	"level 1":                  clusterdir.FormatAt(1),
	"level 4":                  clusterdir.FormatAt(4),
	"a raise that has begun":   {Level: 2, Target: 5, Ceiling: 5},
	"a raise that is not done": {Level: 5, Target: 5, Ceiling: 5, From: 3},
	"an unfinished lowering":   {Level: 2, Target: 2, Ceiling: 5},
}

func (f *fixture) inClusterDir(work func(*clusterdir.Dir)) {
	f.t.Helper()
	dir, err := clusterdir.Open(f.t.Context(), f.Volume(testcluster.Data).Direct, clusterdir.Options{Path: config.ClusterName})
	must.Succeed(f.t, err)
	defer dir.Close()
	work(dir)
}

func (f *fixture) format() (format clusterdir.Format) {
	f.t.Helper()
	f.inClusterDir(func(dir *clusterdir.Dir) {
		var err error
		format, err = dir.Format()
		must.Succeed(f.t, err)
	})
	return format
}

// storeFormat writes a format with the next epoch, and returns it.
func (f *fixture) storeFormat(format clusterdir.Format) clusterdir.Format {
	f.t.Helper()
	format.Epoch = f.format().Epoch + 1
	f.inClusterDir(func(dir *clusterdir.Dir) { must.Succeed(f.t, dir.SetFormat(format, func() error { return nil })) })
	return format
}

// expectMigrated requires exactly one change since the old format.
func (f *fixture) expectMigrated(old clusterdir.Format) {
	f.t.Helper()
	if got := f.format(); !formats.IsCurrent(got) || got.Epoch != old.Epoch+1 {
		f.t.Errorf("the format is %+v after %+v", got, old)
	}
}

// launch starts the next process of a node, and does not wait until it is open.
func (f *fixture) launch(id int) *testcluster.Process {
	f.starting = &node{served: map[int16]protocol.StartFunc{}}
	f.StartBroker(id)
	synctest.Wait() // it has read f.starting
	return f.Process(id)
}

func TestOlderFormatsAreMigratedAtTheStart(t *testing.T) {
	for name, format := range oldFormats {
		t.Run(name, func(t *testing.T) {
			for _, prepare := range []func(*fixture){asSingleBroker, asNew} {
				playCluster(t, 1, prepare, func(f *fixture) {
					f.produce(f.nodes[0])
					f.nodes[0].process.Kill()
					old := f.storeFormat(format)
					next := f.startAgain(f.nodes[0])
					f.expectMigrated(old)
					f.produce(next)
					f.expectRecords(next, 2)
					f.expectShown(5, next)
				})
			}
		})
	}
}

func TestBrokersThatStartTogetherMigrateOnce(t *testing.T) {
	testtier.Change(t)
	for seed := range uint64(8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playCluster(t, 3, nil, func(f *fixture) {
				f.produce(f.nodes[0])
				for _, n := range f.nodes {
					if seed%2 == 0 {
						n.process.Kill()
					} else {
						must.Succeed(f.t, n.process.Stop())
					}
				}
				old := f.storeFormat(clusterdir.FormatAt(3))
				// With slow calls the starts overlap in each step.
				f.disturb(func(vfs.Op) error { time.Sleep(time.Millisecond); return nil }, f.nodes...)
				random := rand.New(rand.NewPCG(seed, 0))
				var started []*testcluster.Process
				for _, n := range f.nodes {
					started = append(started, f.launch(n.process.Node))
					time.Sleep(time.Duration(random.Uint64N(1+seed/2*seed*10)) * time.Millisecond)
				}
				for _, p := range started {
					must.Succeed(f.t, p.AwaitOpen(f.t.Context()))
					f.faults[p.Node].Store(nil)
				}
				f.expectMigrated(old)
				f.expectRecords(&node{Broker: started[0].Broker()}, 1)
			})
		})
	}
}

func TestCrashAtEachCallOfTheMigration(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 1, asSingleBroker, func(f *fixture) {
		f.produce(f.nodes[0])
		last := f.nodes[0]
		for nth, finished := int64(1), false; !finished; nth++ {
			must.Succeed(f.t, last.process.Stop())
			old := f.storeFormat(clusterdir.FormatAt(1))
			finished = !f.crashMigration(last, nth)
			f.CrashServer(testcluster.Data)
			if got := f.format(); got != old {
				f.expectMigrated(old)
			}
			last = f.open(func() *testcluster.Process {
				f.StartBroker(1)
				return f.Process(1)
			})
			f.expectMigrated(old)
			f.expectRecords(last, 1)
			if finished && nth < 20 {
				f.t.Errorf("the migration has only %d changes", nth)
			}
		}
	})
}

// crashMigration starts a broker and cuts its power before or after a call that may change a file.
// It reports false if the migration has ended before the nth such moment.
func (f *fixture) crashMigration(earlier *node, nth int64) bool {
	var moments atomic.Int64
	var migrated atomic.Bool
	f.disturb(func(op vfs.Op) error {
		if strings.HasPrefix(op.Name, "shared.") {
			migrated.Store(true)
		}
		if migrated.Load() || op.Kind.Mutating() && moments.Add(1) == nth {
			f.Process(earlier.process.Node).PowerOff()
		}
		return nil
	}, earlier)
	defer f.heal(earlier)
	<-f.launch(earlier.process.Node).Ended()
	return !migrated.Load()
}

// holdLock imitates a running broker of an earlier release.
func (f *fixture) holdLock(holder string) *dirlock.Lock {
	f.t.Helper()
	root, err := f.Volume(testcluster.Data).Direct.OpenDir(config.ClusterName)
	must.Succeed(f.t, err)
	lock, err := dirlock.Shared(f.t.Context(), holder, dirlock.Directory{Root: root})
	must.Succeed(f.t, err)
	return lock
}

func TestStartBesideBrokersOfALowerLevelChangesNothing(t *testing.T) {
	for name, format := range oldFormats {
		t.Run(name, func(t *testing.T) {
			for _, prepare := range []func(*fixture){asSingleBroker, asNew} {
				playCluster(t, 1, func(f *fixture) {
					prepare(f)
					f.options.Tolerated = []error{stores.ErrOldFormat}
				}, func(f *fixture) {
					must.Succeed(f.t, f.nodes[0].process.Stop())
					f.storeFormat(format)
					running := f.holdLock("broker_2")
					defer running.Close()
					f.disturb(func(op vfs.Op) error {
						if op.Kind.Mutating() && op.After && op.Err == nil && op.Name != "" {
							f.t.Errorf("the refused broker has changed %s: %v", path.Join(op.Path, op.Name), op.Kind)
						}
						return nil
					}, f.nodes[0])
					err := f.launch(1).AwaitOpen(f.t.Context())
					if !errors.Is(err, stores.ErrOldFormat) || !strings.Contains(err.Error(), "start the previous release here again") {
						f.t.Errorf("the start returned %v", err)
					}
					must.Succeed(f.t, running.Check())
				})
			}
		})
	}
}

func TestStartThatIsRefusedForAnotherReasonDoesNotMigrate(t *testing.T) {
	playCluster(t, 1, func(f *fixture) { f.options.Tolerated = []error{clusterdir.ErrForeignCluster} }, func(f *fixture) {
		must.Succeed(f.t, f.nodes[0].process.Stop())
		old := f.storeFormat(clusterdir.FormatAt(3))
		f.overrides = []string{"kaas.cluster.id=another"}
		if err := f.launch(1).AwaitOpen(f.t.Context()); !errors.Is(err, clusterdir.ErrForeignCluster) || f.format() != old {
			f.t.Errorf("the start returned %v, and the format is %+v", err, f.format())
		}
	})
}

// A controller of v0.0.10 lowers the level without asking a broker that it cannot reach.
func TestBrokerStopsWhenTheLevelIsLowered(t *testing.T) {
	playCluster(t, 1, func(f *fixture) { f.options.Tolerated = []error{stores.ErrOldFormat} }, func(f *fixture) {
		f.storeFormat(oldFormats["an unfinished lowering"])
		time.Sleep(time.Minute)
		if err := f.nodes[0].process.Stop(); !errors.Is(err, stores.ErrOldFormat) {
			f.t.Errorf("the broker ended with %v", err)
		}
	})
}
