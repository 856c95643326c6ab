package dirlock_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestRefusedDeploymentStaysRefused(t *testing.T) {
	const production, staging = "kafka/kaas", "staging/kaas.v2"
	for name, full := range map[string]bool{"with space": false, "on a full volume": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				disk, on := failing(vfs.NewMem(0), syscall.ENOSPC, func(op vfs.Op) bool { return op.Kind == vfs.OpWriteAt })
				on.Store(full)
				start := func(when, deployment, takeOverFrom string, refused bool) {
					t.Helper()
					l, err := dirlock.TakeOver(t.Context(), dirlock.InDeployment("broker_1", deployment), takeOverFrom, rootOf(t, disk))
					if err == nil {
						l.Close()
					}
					if (err != nil) != refused || refused && (!errors.Is(err, clusterdir.ErrInUse) || !strings.Contains(err.Error(), "storage.takeOverFrom=")) {
						t.Fatalf("%s %s: %v", deployment, when, err)
					}
				}
				running := hold(t, dirlock.Shared, dirlock.InDeployment("broker_0", production), disk)
				start("beside production", staging, "", true)
				start("beside production, with the value", staging, production, true)
				running.Close()
				on.Store(false)
				start("while production is down", staging, "", true)
				start("after its restart", production, "", false)
				repair := hold(t, dirlock.Exclusive, "repair-volumes", disk)
				must.Succeed(t, repair.Fence())
				repair.Close()
				start("after a repair", staging, "", true)
				start("that was never refused", "moved/kaas", "", false)
				if !full {
					start("with a wrong value", staging, "other/kaas", true)
				}
				start("with the value", staging, production, false)
				start("once the value is removed", staging, "", false)
			})
		})
	}
}

func TestPodThatMeetsItsPredecessorStartsLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, upgraded := vfs.NewMem(0), dirlock.InDeployment("broker_0", "kafka/kaas")
		old := hold(t, dirlock.Shared, "broker_0", disk) // v0.0.7 names no deployment
		if _, err := dirlock.Shared(t.Context(), upgraded, rootOf(t, disk)); !errors.Is(err, clusterdir.ErrInUse) {
			t.Fatalf("got %v, want a refusal", err)
		}
		old.Close()
		hold(t, dirlock.Shared, upgraded, disk)
	})
}

func TestAdmitIgnoresItsOwnDeploymentAndTheDead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		must.Succeed(t, dirlock.Admit(t.Context(), "kafka/kaas", "", rootOf(t, disk)))
		if left := names(t, disk, "."); len(left) > 0 {
			t.Errorf("an empty volume now has %v", left)
		}
		repair := hold(t, dirlock.Exclusive, "repair-volumes", disk)
		must.Succeed(t, dirlock.Admit(t.Context(), "kafka/kaas", "", rootOf(t, disk)))
		repair.Close()
		view, dead := failing(disk, syscall.EIO, anyCall)
		hold(t, dirlock.Shared, dirlock.InDeployment("broker_0", "kafka/kaas"), view)
		must.Succeed(t, dirlock.Admit(t.Context(), "kafka/kaas", "", rootOf(t, disk)))
		dead.Store(true) // a copy of the volume looks the same
		must.Succeed(t, dirlock.Admit(t.Context(), "drill/kaas", "", rootOf(t, disk)))
	})
}
