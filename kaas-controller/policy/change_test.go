package policy_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

type edit = func(*policy.Policy) error

var errPanicked = errors.New("the edit has panicked")

// together makes the edits wait at the same time.
func together(ctx context.Context, l *policy.Store, edits ...edit) []error {
	gate, errs := make(chan struct{}), make([]error, len(edits))
	go l.Change(ctx, func(*policy.Policy) error { <-gate; return nil })
	synctest.Wait()
	for i, edit := range edits {
		go func() {
			defer func() { _ = recover() }()
			errs[i] = errPanicked
			_, errs[i] = l.ChangeBatched(ctx, edit)
		}()
		synctest.Wait()
	}
	close(gate)
	synctest.Wait()
	return errs
}

func TestConcurrentChangesShareAWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := vfs.NewMem(1 << 20)
		l := open(t, files, policy.Options{Epoch: 1})
		var edits []edit
		for i := range 20 {
			edits = append(edits, allow(fmt.Sprint(i)))
		}
		before := l.Current().Generation
		must.Succeed(t, errors.Join(together(t.Context(), l, edits...)...))
		stored, err := policy.Read(root(t, files))
		must.Succeed(t, err)
		if writes := stored.Generation - before; writes != 1 || len(stored.Rules) != len(edits) {
			t.Errorf("%d writes have stored %q", writes, allowed(stored))
		}
	})
}

func TestBatchedEditFailsAlone(t *testing.T) {
	for name, bad := range map[string]edit{
		"refused":     func(*policy.Policy) error { return errors.New("refused") },
		"panic":       func(*policy.Policy) error { panic("bug") },
		"undecodable": func(next *policy.Policy) error { next.Rules = append(next.Rules, auth.Rule{}); return nil },
		"too large": func(next *policy.Policy) error {
			next.Settings["1"] = map[string]string{"a": strings.Repeat("x", policy.MaxSize)}
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "too large" {
				testtier.Change(t)
			}
			synctest.Test(t, func(t *testing.T) {
				l := open(t, vfs.NewMem(1<<20), policy.Options{Epoch: 1})
				errs := together(t.Context(), l, func(next *policy.Policy) error { _ = allow("eve")(next); return bad(next) }, allow("ada"), allow("bob"))
				if errs[0] == nil || errors.Join(errs[1:]...) != nil || allowed(l.Current()) != "ada bob" {
					t.Errorf("allowed %q; errors %v", allowed(l.Current()), errs)
				}
			})
		})
	}
}

func TestFullVolumePublishesNoGrantWithARevocation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		full := false
		l := open(t, faultfs.NewFault(vfs.NewMem(1<<20), func(op vfs.Op) error {
			if op.Kind == vfs.OpWriteAt && full {
				return syscall.ENOSPC
			}
			return nil
		}), policy.Options{Epoch: 1})
		_, err := l.Change(t.Context(), allow("eve"))
		must.Succeed(t, err)
		full = true
		errs := together(t.Context(), l, allow("ada"), func(next *policy.Policy) error { next.Rules = slices.Delete(next.Rules, 0, 1); return nil })
		if !errors.Is(errs[0], policy.ErrNotWritten) || !errors.Is(errs[1], policy.ErrNotStored) || allowed(l.Current()) != "" {
			t.Errorf("allowed %q; errors %v", allowed(l.Current()), errs)
		}
	})
}

func TestEditDoesNotRunAfterItsCallHasReturned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, gate := open(t, vfs.NewMem(1<<20), policy.Options{Epoch: 1}), make(chan struct{})
		ctx, cancel := context.WithCancel(t.Context())
		errs := together(ctx, l, func(*policy.Policy) error { <-gate; return nil }, allow("eve"))
		cancel()
		synctest.Wait()
		close(gate)
		synctest.Wait()
		if !errors.Is(errs[1], assignment.ErrNotBegun) || allowed(l.Current()) != "" {
			t.Errorf("allowed %q; errors %v", allowed(l.Current()), errs)
		}
	})
}
