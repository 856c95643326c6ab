package clusterdir_test

import (
	"errors"
	"io/fs"
	"testing"
	"testing/synctest"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func claimed(t *testing.T, fs vfs.FS) *clusterdir.Dir {
	t.Helper()
	d := open(t, fs, clusterdir.Options{})
	if _, err := d.Claim(t.Context()); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestClaimOnAFileSystemWithATrash(t *testing.T) {
	for name, c := range map[string]struct {
		check        vfs.ClaimCheck
		allowUnsafe  bool
		claim, first error
	}{
		"the check that it needs": {vfs.CheckSetattr, false, nil, clusterdir.ErrFenced},
		"a weaker check":          {vfs.CheckStatx, false, storage.ErrRemovalUnnoticed, nil},
		"a weaker check, allowed": {vfs.CheckStatx, true, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			client := faultfs.NewStale(vfs.NewMem(0), c.check)
			first := claimed(t, client)
			client.Set(faultfs.Trash)
			second := open(t, client, clusterdir.Options{AllowUnsafe: c.allowUnsafe})
			if _, err := second.Claim(t.Context()); !errors.Is(err, c.claim) {
				t.Errorf("second claim: %v, want %v", err, c.claim)
			}
			if err := first.CheckClaim(); !errors.Is(err, c.first) {
				t.Errorf("first claim: %v, want %v", err, c.first)
			}
		})
	}
}

func TestDeadMountIsNeitherATakeoverNorADeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := faultfs.NewStale(vfs.NewMem(0), vfs.CheckAuto)
		d := claimed(t, client)
		if _, err := d.Root().Open("absent"); !errors.Is(err, fs.ErrNotExist) || d.CheckMounted() != nil {
			t.Fatalf("on a live mount: %v, %v", err, d.CheckMounted())
		}
		client.Set(faultfs.Evicted)
		_, read := d.Root().Open("absent")
		_, floor := d.EpochFloor()
		_, known := d.VolumeKnown("bulk")
		for what, err := range map[string]error{
			"read": read, "floor": floor, "volume": known, "mounted": d.CheckMounted(), "check": d.CheckClaim(), "watch": d.Watch(t.Context()),
		} {
			if !errors.Is(err, vfs.ErrMountLost) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, clusterdir.ErrFenced) {
				t.Errorf("%s: %v", what, err)
			}
		}
	})
}
