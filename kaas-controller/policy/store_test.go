package policy_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func root(t testing.TB, files vfs.FS) vfs.Dir {
	t.Helper()
	dir, err := files.OpenDir(".")
	must.Succeed(t, err)
	t.Cleanup(func() { _ = dir.Close() })
	return dir
}

func open(t testing.TB, files vfs.FS, o policy.Options) *policy.Store {
	t.Helper()
	l, err := policy.Open(root(t, files), o)
	must.Succeed(t, err)
	t.Cleanup(l.Close)
	return l
}

// allow lets a user read a topic of the same name.
func allow(user string) func(*policy.Policy) error {
	return func(next *policy.Policy) error {
		next.Rules = append(next.Rules, auth.Rule{
			Resource: auth.Topic, Name: user, Pattern: auth.Literal, Principal: "User:" + user, Host: auth.Wildcard,
			Operation: auth.Read, Permission: auth.Allow,
		})
		return nil
	}
}

// allowed are the users that have rules.
func allowed(p *policy.Policy) string {
	var users []string
	for _, rule := range p.Rules {
		users = append(users, rule.Name)
	}
	return strings.Join(users, " ")
}

func TestChangesAreOnDiskWhenTheyAreAnnounced(t *testing.T) {
	files := vfs.NewMem(1 << 20)
	var published []assignment.Version
	l := open(t, files, policy.Options{Epoch: 3, Publish: func(p *policy.Policy) { published = append(published, p.Version) }})
	salt := l.Current().Salt
	if len(salt) < 16 {
		t.Errorf("the salt has %d bytes", len(salt))
	}
	made, err := l.Change(t.Context(), func(next *policy.Policy) error {
		next.Users["ada"] = policy.Verifiers{auth.ScramSHA512: {Salt: []byte("s"), StoredKey: []byte("k"), ServerKey: []byte("l"), Iterations: 4096}}
		next.Quotas = []auth.Quota{{Entity: auth.Entity{User: auth.Default}, Limits: map[string]float64{auth.ProduceByteRate: 1e6}}}
		next.Settings[policy.AllBrokers] = map[string]string{"log.retention.ms": "1000"}
		next.Salt = nil // it cannot be revoked
		return allow("ada")(next)
	})
	must.Succeed(t, err)
	refusal := errors.New("refused")
	if _, err = l.Change(t.Context(), func(next *policy.Policy) error { return errors.Join(allow("bob")(next), refusal) }); !errors.Is(err, refusal) {
		t.Errorf("refusal: %v", err)
	}
	same, err := l.Change(t.Context(), func(next *policy.Policy) error { next.Settings["1"] = nil; delete(next.Settings, "1"); return nil })
	if err != nil || same != made || len(published) != 2 {
		t.Errorf("without a change: %v, %v; published %v", same, err, published)
	}
	read, err := policy.Read(root(t, files))
	must.Succeed(t, err)
	if !reflect.DeepEqual(read, l.Current()) || allowed(read) != "ada" || read.Epoch != 3 || string(read.Salt) != string(salt) {
		t.Errorf("in the file: %+v\ntold: %+v", read, l.Current())
	}
}

func TestReplacedControllerChangesNothing(t *testing.T) {
	files := vfs.NewMem(1 << 20)
	replaced := errors.New("another controller has claimed the directory")
	var claim error
	first := open(t, files, policy.Options{Epoch: 1, Check: func() error { return claim }})
	_, err := first.Change(t.Context(), allow("ada"))
	must.Succeed(t, err)
	second := open(t, files, policy.Options{Epoch: 2, Known: first.Current().Version})
	if allowed(second.Current()) != "ada" || second.Current().Compare(first.Current().Version) <= 0 {
		t.Errorf("the next controller has %+v", second.Current())
	}
	_, err = second.Change(t.Context(), allow("bob"))
	must.Succeed(t, err)

	second.Close() // when it has removed the older file
	// The first one wakes up.
	claim = replaced
	for _, edit := range []func(*policy.Policy) error{allow("eve"), func(*policy.Policy) error { return errors.New("there is no bob") }} {
		if _, err := first.Change(t.Context(), edit); !errors.Is(err, assignment.ErrEnded) || !errors.Is(err, replaced) {
			t.Errorf("%v", err)
		}
	}
	<-first.Done()
	read, err := policy.Read(root(t, files))
	must.Succeed(t, err)
	if allowed(read) != "ada bob" || allowed(first.Current()) != "ada" {
		t.Errorf("the file allows %q, the replaced controller tells of %q", allowed(read), allowed(first.Current()))
	}
}

// A power cut at any moment leaves what was acknowledged, and perhaps the change under way.
func TestPowerCuts(t *testing.T) {
	disk := faultfs.NewCrash(0)
	var announced, asked string
	cuts := 0
	look := func(choose faultfs.Choice) {
		cuts++
		dir, err := disk.PowerCut(choose).OpenDir(".")
		must.Succeed(t, err)
		defer dir.Close()
		next, err := policy.Open(dir, policy.Options{Epoch: 9})
		if err != nil {
			t.Errorf("after %q was told: %v", announced, err)
			return
		}
		defer next.Close()
		if got := allowed(next.Current()); got != announced && got != asked {
			t.Errorf("%q was told and %q asked for, %q is left", announced, asked, got)
		}
	}
	files := faultfs.NewFault(disk, func(op vfs.Op) error {
		if op.Kind.Mutating() && op.Kind != vfs.OpRemove { // older files go beside the changes
			look(faultfs.SurviveNone)
			look(faultfs.SurviveAll)
			for seed := range uint64(8) {
				look(faultfs.SurviveSeeded(seed))
			}
		}
		return nil
	})
	for epoch := range int32(2) {
		l := open(t, files, policy.Options{Epoch: 1 + epoch})
		for _, user := range []string{"ada", "bob"} {
			asked = strings.TrimSpace(announced + " " + user)
			_, err := l.Change(t.Context(), allow(user))
			must.Succeed(t, err)
			announced = asked
		}
	}
	if announced != "ada bob ada bob" || cuts < 200 {
		t.Errorf("%q after %d cuts", announced, cuts)
	}
}

// A full volume refuses changes, but the store stays usable.
func TestFullVolume(t *testing.T) {
	full := false
	files := faultfs.NewFault(vfs.NewMem(1<<20), func(op vfs.Op) error {
		if op.Kind == vfs.OpWriteAt && full {
			return syscall.ENOSPC
		}
		return nil
	})
	l := open(t, files, policy.Options{Epoch: 1})
	_, err := l.Change(t.Context(), allow("ada"))
	must.Succeed(t, err)
	full = true
	if _, err := l.Change(t.Context(), allow("bob")); !errors.Is(err, policy.ErrNotWritten) || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("%v", err)
	}
	if _, err := policy.Open(root(t, files), policy.Options{Epoch: 2}); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("the next epoch: %v", err)
	}
	full = false
	_, err = l.Change(t.Context(), allow("eve"))
	must.Succeed(t, err)
	if next := open(t, files, policy.Options{Epoch: 3}); allowed(next.Current()) != "ada eve" {
		t.Errorf("when there is room again: %q", allowed(next.Current()))
	}
}

// After a write that failed once the file was touched, its content is unknown.
func TestFailureEndsTheEpoch(t *testing.T) {
	broken, failing := errors.New("broken"), false
	files := faultfs.NewFault(vfs.NewMem(1<<20), func(op vfs.Op) error {
		if op.Kind == vfs.OpSyncDir && failing && op.After {
			return broken
		}
		return nil
	})
	l := open(t, files, policy.Options{Epoch: 1})
	failing = true
	for range 2 {
		if _, err := l.Change(t.Context(), allow("ada")); !errors.Is(err, assignment.ErrEnded) || !errors.Is(err, broken) {
			t.Errorf("%v", err)
		}
	}
	<-l.Done()
	failing = false
	if allowed(l.Current()) != "" {
		t.Errorf("told %q", allowed(l.Current()))
	}
	if next := open(t, files, policy.Options{Epoch: 2}); allowed(next.Current()) != "ada" {
		t.Errorf("the next epoch reads %q", allowed(next.Current()))
	}
}

func TestHungWriteIsAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hangs bool
		gate := make(chan struct{})
		files := faultfs.NewFault(vfs.NewMem(1<<20), func(op vfs.Op) error {
			if op.Kind == vfs.OpSync && hangs {
				<-gate
			}
			return nil
		})
		l := open(t, files, policy.Options{Epoch: 1})
		hangs = true
		limited, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := l.Change(limited, allow("ada")); !errors.Is(err, assignment.ErrUncertain) {
			t.Errorf("whose change is being written: %v", err)
		}
		limited, cancel = context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := l.Change(limited, allow("bob")); !errors.Is(err, assignment.ErrNotBegun) {
			t.Errorf("whose turn did not come: %v", err)
		}
		close(gate)
		synctest.Wait()
		if allowed(l.Current()) != "ada" {
			t.Errorf("in the end %q", allowed(l.Current()))
		}
	})
}

// A policy that cannot be decoded must not be written: the next controller could not start.
func TestImpossibleValuesAreRefused(t *testing.T) {
	testtier.Change(t)
	l := open(t, vfs.NewMem(1<<20), policy.Options{Epoch: 1})
	for name, edit := range map[string]func(next *policy.Policy){
		"operation": func(next *policy.Policy) { next.Rules = []auth.Rule{{Resource: auth.Topic, Operation: 99}} },
		"limit": func(next *policy.Policy) {
			next.Quotas = []auth.Quota{{Limits: map[string]float64{auth.ProduceByteRate: math.Inf(1)}}}
		},
		"size": func(next *policy.Policy) {
			next.Settings["1"] = map[string]string{"a": strings.Repeat("x", policy.MaxSize)}
		},
	} {
		before := l.Current()
		if _, err := l.Change(t.Context(), func(next *policy.Policy) error { edit(next); return nil }); err == nil || l.Err() != nil || l.Current() != before {
			t.Errorf("%s: %v, ended with %v", name, err, l.Err())
		}
	}
}

func TestUnreadablePolicies(t *testing.T) {
	for _, test := range []struct {
		name, content string
		future        bool
	}{
		{name: "no JSON", content: "{"},
		{name: "no version", content: "{}"},
		{name: "of the future", content: `{"version":4,"users":7}`, future: true},
		{name: "unknown operation", content: `{"version":1,"rules":[{"operation":"FLY"}]}`},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := root(t, vfs.NewMem(1<<20))
			must.Succeed(t, vfs.WriteFileAtomic(dir, "users.00000001.json", []byte(test.content)))
			_, err := policy.Read(dir)
			damaged := (*storage.CorruptionError)(nil)
			if test.future != errors.Is(err, storage.ErrFutureVersion) || test.future == errors.As(err, &damaged) {
				t.Errorf("%v", err)
			}
			if _, err := policy.Open(dir, policy.Options{Epoch: 2}); err == nil {
				t.Error("a controller went on without the users")
			}
		})
	}
}

func TestMissingFile(t *testing.T) {
	dir := root(t, vfs.NewMem(1<<20))
	known := policy.Options{Epoch: 2, Known: assignment.Version{Epoch: 1, Generation: 1}}
	if _, err := policy.Open(dir, known); !errors.Is(err, policy.ErrMissing) {
		t.Errorf("%v", err)
	}
	if _, err := policy.Read(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%v", err)
	}
	must.Succeed(t, vfs.WriteFileAtomic(dir, "users.00000001.json", []byte(`{"version":1}`))) // as a rebuild does
	l, err := policy.Open(dir, known)
	must.Succeed(t, err)
	defer l.Close()
	if len(l.Current().Salt) == 0 {
		t.Error("there is no salt")
	}
}

func TestOnlyTheUserOfTheProcessReadsTheFile(t *testing.T) {
	folder := t.TempDir()
	files, err := vfs.OS(folder)
	if err != nil {
		t.Skip(err)
	}
	defer files.Close()
	open(t, files, policy.Options{Epoch: 1})
	info, err := os.Stat(folder + "/users.00000001.json")
	must.Succeed(t, err)
	if info.Mode().Perm() != 0o600 {
		t.Errorf("%v", info.Mode())
	}
}

func BenchmarkChangeOfOneRuleAmongMany(b *testing.B) {
	l := open(b, vfs.NewMem(1<<30), policy.Options{})
	_, err := l.Change(b.Context(), func(next *policy.Policy) error {
		for n := range 100_000 {
			if err := allow(fmt.Sprintf("user-%06d", n))(next); err != nil {
				return err
			}
		}
		return nil
	})
	must.Succeed(b, err)
	b.ReportAllocs()
	n := 0
	for b.Loop() {
		n++
		_, err := l.Change(b.Context(), func(next *policy.Policy) error { next.Rules = next.Rules[1:]; return allow(fmt.Sprint(n))(next) })
		must.Succeed(b, err)
	}
}
