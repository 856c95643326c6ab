package policy_test

import (
	"errors"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestOlderFileIsRefused(t *testing.T) {
	files := vfs.NewMem(1 << 20)
	l := open(t, files, policy.Options{Epoch: 1})
	older, err := l.Current().Encode()
	must.Succeed(t, err)
	_, err = l.Change(t.Context(), allow("ada"))
	must.Succeed(t, err)
	must.Succeed(t, vfs.WriteFileAtomic(root(t, files), "users.00000001.json", older))
	if _, err := policy.Open(root(t, files), policy.Options{Epoch: 2, Stored: l.Stored()}); !errors.Is(err, policy.ErrOutdated) {
		t.Errorf("the next controller: %v", err)
	}
}

func TestUnstoredRevocationDoesNotOutdateTheFile(t *testing.T) {
	e := newExhaustible(t)
	e.write = syscall.ENOSPC
	if err := e.change(t, removeUser); !errors.Is(err, policy.ErrNotStored) {
		t.Fatal(err)
	}
	e.write = nil
	open(t, e.files, policy.Options{Epoch: 2, Known: e.Current().Version, Stored: e.Stored()})
}
