package integration_test

import (
	"errors"
	"testing"
	"testing/synctest"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// ErrFenced would tell a supervisor not to start the broker again.
func TestSingleBrokerOnADeadMountIsNotFenced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mount := faultfs.NewStale(vfs.NewMem(64<<20), vfs.CheckAuto)
		b := open(t, broker.Options{
			Config: load(t, "--listeners", "PLAINTEXT://10.0.0.1:9092", "--health-addr", "off", "--data-dir", "/in-memory"),
			Memory: mount, Listen: memnet.New().Host("10.0.0.1").Listen,
		})
		mount.Set(faultfs.Evicted)
		if err := b.Run(t.Context()); !errors.Is(err, vfs.ErrMountLost) || errors.Is(err, broker.ErrFenced) {
			t.Errorf("the broker ended with: %v", err)
		}
	})
}
