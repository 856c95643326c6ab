package policy_test

import (
	"errors"
	"reflect"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// exhaustible is a store with a user, an ACL that allows and one that denies.
type exhaustible struct {
	*policy.Store

	files         vfs.FS
	write, fenced error
	published     *policy.Policy
}

func newExhaustible(t *testing.T) *exhaustible {
	e := &exhaustible{}
	e.files = faultfs.NewFault(vfs.NewMem(1<<20), func(op vfs.Op) error {
		if op.Kind == vfs.OpCreate {
			return e.write
		}
		return nil
	})
	e.Store = open(t, e.files, policy.Options{Epoch: 1, Check: func() error { return e.fenced }, Publish: func(p *policy.Policy) { e.published = p }})
	_, err := e.Change(t.Context(), func(next *policy.Policy) error {
		err := errors.Join(allow("ada")(next), allow("eve")(next))
		next.Rules[1].Permission = auth.Deny
		next.Users["ada"] = policy.Verifiers{"SCRAM-SHA-256": {Iterations: 4096}}
		return err
	})
	must.Succeed(t, err)
	return e
}

func (e *exhaustible) change(t *testing.T, edit func(*policy.Policy)) error {
	_, err := e.Change(t.Context(), func(next *policy.Policy) error { edit(next); return nil })
	return err
}

func removeUser(p *policy.Policy) { delete(p.Users, "ada") }

func TestOnlyRevocationsApplyOnAFullVolume(t *testing.T) {
	for name, test := range map[string]struct {
		edit          func(*policy.Policy)
		write, fenced error
		want          error
	}{
		"password removed":  {removeUser, syscall.ENOSPC, nil, policy.ErrNotStored},
		"password replaced": {func(p *policy.Policy) { p.Users["ada"] = policy.Verifiers{"SCRAM-SHA-256": {Iterations: 8192}} }, syscall.EDQUOT, nil, policy.ErrNotStored},
		"allow removed":     {func(p *policy.Policy) { p.Rules = p.Rules[1:] }, syscall.ENOSPC, nil, policy.ErrNotStored},
		"deny added":        {func(p *policy.Policy) { allow("bob")(p); p.Rules[2].Permission = auth.Deny }, syscall.ENOSPC, nil, policy.ErrNotStored},
		"deny removed":      {func(p *policy.Policy) { p.Rules = p.Rules[:1] }, syscall.ENOSPC, nil, policy.ErrNotWritten},
		"user added":        {func(p *policy.Policy) { p.Users["bob"] = p.Users["ada"] }, syscall.ENOSPC, nil, policy.ErrNotWritten},
		"another failure":   {removeUser, syscall.EIO, nil, policy.ErrNotWritten},
		"claim lost":        {removeUser, syscall.ENOSPC, errors.New("fenced"), assignment.ErrEnded},
	} {
		t.Run(name, func(t *testing.T) {
			e := newExhaustible(t)
			before := e.published
			e.write, e.fenced = test.write, test.fenced
			if err := e.change(t, test.edit); !errors.Is(err, test.want) {
				t.Fatalf("%v, want %v", err, test.want)
			}
			if want := errors.Is(test.want, policy.ErrNotStored); (e.published != before) != want || e.Unsaved() != want {
				t.Errorf("published: %v, unsaved: %v", e.published != before, e.Unsaved())
			}
		})
	}
}

func TestRevocationIsStoredLater(t *testing.T) {
	for name, store := range map[string]func(*testing.T, *exhaustible) error{
		"by a repeated change": func(t *testing.T, e *exhaustible) error { return e.change(t, removeUser) },
		"by the next controller": func(t *testing.T, e *exhaustible) error {
			return policy.StoreUnsaved(root(t, e.files), 2, e.published)
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newExhaustible(t)
			e.write = syscall.ENOSPC
			_ = e.change(t, removeUser)
			if err := store(t, e); err == nil {
				t.Error("success on a full volume")
			}
			e.write = nil
			must.Succeed(t, store(t, e))
			if users := open(t, e.files, policy.Options{Epoch: 2}).Current().Users; len(users) > 0 {
				t.Errorf("the next controller has the users %v", users)
			}
		})
	}
}

// A broker that has missed a change must not bring the former policy back.
func TestOutdatedPolicyIsNotStored(t *testing.T) {
	e := newExhaustible(t)
	outdated := e.published
	must.Succeed(t, e.change(t, removeUser))
	must.Succeed(t, policy.StoreUnsaved(root(t, e.files), 2, outdated))
	stored, err := policy.Read(root(t, e.files))
	must.Succeed(t, err)
	if !reflect.DeepEqual(stored, e.published) {
		t.Errorf("%+v is stored", stored)
	}
}
