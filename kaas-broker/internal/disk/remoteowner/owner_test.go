package remoteowner_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

var errDown = errors.New("the store is down")

func newStore() *remotetest.Fault { return remotetest.NewFault(remote.NewFS(vfs.NewMem(0)), nil) }

func claimed() error { return nil }

func site(t *testing.T, volume vfs.FS, store remote.Store) remoteowner.Site {
	t.Helper()
	dir, err := clusterdir.Open(t.Context(), volume, clusterdir.Options{})
	must.Succeed(t, err)
	return remoteowner.Site{Dir: dir, Store: store}
}

// broker is the controller of a cluster with a tiered topic.
type broker struct {
	*remoteowner.Monitor

	t    *testing.T
	stop func()
}

func start(t *testing.T, volume vfs.FS, store remote.Store) broker {
	t.Helper()
	m := remoteowner.NewMonitor(remoteowner.Options{Dir: site(t, volume, store).Dir, Store: store, Unwrapped: store})
	ctx, cancel := context.WithCancel(t.Context())
	var tasks sync.WaitGroup
	tasks.Go(func() { m.Run(ctx) })
	tasks.Go(func() { m.Renew(ctx, func() bool { return true }, claimed) })
	t.Cleanup(tasks.Wait)
	return broker{m, t, func() { cancel(); tasks.Wait() }}
}

func (b broker) expectAfter(wait time.Duration, want remoteowner.State) {
	b.t.Helper()
	time.Sleep(wait)
	synctest.Wait()
	if state, err := b.Status(); state != want {
		b.t.Fatalf("the state is %s (%v), want %s", state, err, want)
	}
}

func count(t *testing.T, store remote.Store, prefix string) int {
	t.Helper()
	objects, err := store.List(t.Context(), prefix, "", remote.PageSize)
	must.Succeed(t, err)
	return len(objects)
}

func TestOwnership(t *testing.T) {
	for name, test := range map[string]func(*testing.T, broker, *faultfs.Crash, *remotetest.Fault){
		"five tokens are kept": func(t *testing.T, b broker, _ *faultfs.Crash, store *remotetest.Fault) {
			b.expectAfter(10*time.Minute, remoteowner.OK)
			if got := count(t, store, ""); got != 5 {
				t.Errorf("the store has %d", got)
			}
		},
		"a restart after a power cut waits": func(t *testing.T, b broker, volume *faultfs.Crash, store *remotetest.Fault) {
			b.stop()
			b = start(t, volume.PowerCut(faultfs.SurviveNone), store)
			b.expectAfter(89*time.Second, remoteowner.Waiting)
			b.expectAfter(time.Second, remoteowner.OK)
		},
		"a wrong URL gets no token, and purges nothing": func(t *testing.T, b broker, volume *faultfs.Crash, _ *remotetest.Fault) {
			b.stop()
			wrong := newStore()
			b = start(t, volume, wrong)
			b.expectAfter(10*time.Minute, remoteowner.Empty)
			if count(t, wrong, "") > 0 || b.Purge(t.Context(), "topic/") == nil || start(t, volume, nil).Purge(t.Context(), "topic/") == nil {
				t.Error("the cluster acts as an owner")
			}
		},
		"stray tokens do not make a store the owner's": func(t *testing.T, b broker, volume *faultfs.Crash, store *remotetest.Fault) {
			b.expectAfter(10*time.Minute, remoteowner.OK)
			b.stop()
			tokens, err := store.List(t.Context(), "", "", remote.PageSize)
			must.Succeed(t, err)
			wrong := newStore()
			for _, i := range []int{2, 4} {
				must.Succeed(t, wrong.Put(t.Context(), tokens[i].Key, remote.Bytes(nil)))
			}
			start(t, volume, wrong).expectAfter(10*time.Minute, remoteowner.Empty)
		},
		"a store with a single token can be adopted": func(t *testing.T, b broker, volume *faultfs.Crash, store *remotetest.Fault) {
			b.stop()
			tokens, err := store.List(t.Context(), "", "", remote.PageSize)
			must.Succeed(t, err)
			must.Succeed(t, store.Delete(t.Context(), tokens[0].Key))
			adoption, err := site(t, volume, store).BeginAdoption(t.Context())
			must.Succeed(t, err)
			must.Succeed(t, adoption.Commit(t.Context(), claimed))
			start(t, volume, store).expectAfter(remoteowner.QuietPeriod, remoteowner.OK)
		},
		"an outage gives a copy no head start": func(t *testing.T, b broker, volume *faultfs.Crash, store *remotetest.Fault) {
			time.Sleep(20 * time.Second)
			clone := start(t, volume.PowerCut(faultfs.SurviveAll), store)
			clone.expectAfter(0, remoteowner.Waiting)
			store.Set(func(context.Context, remotetest.Op) error { return errDown })
			b.expectAfter(69*time.Second, remoteowner.OK)
			b.expectAfter(time.Second, remoteowner.Unreachable)
			time.Sleep(5*time.Minute + time.Second)
			store.Set(nil) // the copy checks first
			clone.expectAfter(time.Minute, remoteowner.NotOwner)
			b.expectAfter(0, remoteowner.OK)
		},
		"two tokens with one number stop both": func(t *testing.T, b broker, volume *faultfs.Crash, store *remotetest.Fault) {
			key := site(t, volume, store).Dir.ClusterID() + "/__cluster/00000000000000000001-2"
			must.Succeed(t, store.Put(t.Context(), key, remote.Bytes(nil)))
			b.expectAfter(time.Minute, remoteowner.NotOwner)
		},
		"an adoption outlasts a late PUT": func(t *testing.T, b broker, volume *faultfs.Crash, store *remotetest.Fault) {
			backup := volume.PowerCut(faultfs.SurviveAll)
			var late []remotetest.Op
			store.Set(func(_ context.Context, op remotetest.Op) error {
				if op.Kind != remotetest.Put {
					return nil
				}
				late = append(late, op)
				return errDown
			})
			adoption, err := site(t, backup, store).BeginAdoption(t.Context())
			must.Succeed(t, err)
			must.Succeed(t, adoption.Wait(t.Context()))
			b.stop()
			store.Set(nil)
			must.Succeed(t, adoption.Commit(t.Context(), claimed))
			if late[0].Key != late[1].Key {
				t.Error("a failed PUT was not repeated")
			}
			must.Succeed(t, late[0].Apply())
			start(t, volume, store).expectAfter(0, remoteowner.NotOwner)
			start(t, backup, store).expectAfter(remoteowner.QuietPeriod, remoteowner.OK)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				volume, store := faultfs.NewCrash(0), newStore()
				b := start(t, volume, store)
				b.expectAfter(0, remoteowner.OK)
				test(t, b, volume, store)
			})
		})
	}
}

// The original pauses at each change of its first eight tokens, and a copy starts meanwhile.
func TestCopyAtEachStepNeverOwns(t *testing.T) {
	for step, reached := int32(1), true; reached; step++ {
		synctest.Test(t, func(t *testing.T) {
			volume, store, copied := faultfs.NewCrash(0), newStore(), make(chan *faultfs.Crash, 1)
			var steps atomic.Int32
			pause := func(is bool) error {
				if is && steps.Add(1) == step {
					copied <- volume.PowerCut(faultfs.SurviveAll)
					time.Sleep(10 * time.Second)
				}
				return nil
			}
			original := start(t,
				faultfs.NewFault(volume, func(op vfs.Op) error {
					return pause(op.After && op.Kind.Mutating() && strings.Contains(op.Path, "remote_owner"))
				}),
				remotetest.NewFault(store, func(_ context.Context, op remotetest.Op) error {
					return pause(op.After && slices.Contains([]remotetest.Kind{remotetest.Put, remotetest.Delete}, op.Kind))
				}))
			select {
			case image := <-copied:
				clone := start(t, image, store)
				for range 40 {
					if time.Sleep(5 * time.Second); clone.OK() {
						t.Fatalf("the copy from step %d owns the store", step)
					}
				}
				clone.expectAfter(0, remoteowner.NotOwner)
				original.expectAfter(0, remoteowner.OK)
			case <-time.After(200 * time.Second):
				if reached = false; step < 30 {
					t.Errorf("only %d steps", step)
				}
			}
		})
	}
}
