package storagecheck

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func sideOf(disk vfs.FS, client string, mount vfs.Mount) side {
	return side{disk: disk, path: "memory", info: sideInfo{
		Process: client, Client: client, Description: vfs.Description{Mount: mount, Check: mount.NeededCheck()},
	}}
}

func testOptions() *Options {
	return &Options{Dir: "memory", Peer: "x", JSON: true, Freeze: 5 * time.Second, Wait: time.Minute}
}

func stale(check vfs.ClaimCheck, staleness faultfs.Staleness) func(vfs.FS) vfs.FS {
	return func(server vfs.FS) vfs.FS {
		client := faultfs.NewStale(server, check)
		client.Set(staleness)
		return client
	}
}

// failing calls the hook before each operation of a kind whose name has the prefix.
func failing(kind vfs.OpKind, prefix string, hook func() error) func(vfs.FS) vfs.FS {
	return func(server vfs.FS) vfs.FS {
		return faultfs.NewFault(server, func(op vfs.Op) error {
			if op.Kind == kind && !op.After && strings.HasPrefix(op.Name, prefix) {
				return hook()
			}
			return nil
		})
	}
}

func answer(err error) func() error { return func() error { return err } }

func direct(server vfs.FS) vfs.FS { return server }

func TestVerdicts(t *testing.T) {
	nfs := vfs.Mount{Type: "nfs4", Options: "vers=4.1,hard"}
	for name, c := range map[string]struct {
		holder, taker func(server vfs.FS) vfs.FS
		mount         vfs.Mount // of the holder
		verdict       string
		failed        string // one of the steps
		says          string
	}{
		"sound":   {direct, direct, nfs, verdictSafe, "", "must be sync"},
		"softerr": {direct, direct, vfs.Mount{Type: "nfs4", Options: "softerr"}, verdictSafe, "", "Mount with hard"},
		"trash":   {stale(vfs.CheckSetattr, faultfs.Trash), stale(vfs.CheckSetattr, faultfs.Trash), nfs, verdictSafe, "", ""},
		"neither side gets a name": {
			failing(vfs.OpMkdir, "race.0007", answer(syscall.EEXIST)), failing(vfs.OpMkdir, "race.0007", answer(syscall.EEXIST)),
			nfs, verdictSafe, "", "",
		},
		"slow takeover": {
			direct, failing(vfs.OpRmdir, "leader.", func() error { time.Sleep(6 * time.Second); return nil }),
			nfs, verdictSafe, "", "outlasted",
		},
		"stale holder": {
			stale(vfs.CheckStatx, faultfs.CachedAttributes), direct,
			nfs, verdictUnsafe, "takeover from a holder at work", "acknowledged",
		},
		"trash with a weak check": {
			stale(vfs.CheckStatx, faultfs.Trash), stale(vfs.CheckStatx, faultfs.Trash),
			nfs, verdictUnsafe, "the holder notices that its claim was removed", "still passes",
		},
		"old size of a reply": {
			direct, failing(vfs.OpReadAt, "reply.", answer(vfs.ErrStaleSize)), nfs, verdictUnsafe, "", "write-back cache",
		},
		"known to be unsafe": {direct, direct, vfs.Mount{Type: "cifs"}, verdictUnsafe, "", "SMB"},
		"full volume":        {failing(vfs.OpCreate, "file", answer(syscall.ENOSPC)), direct, nfs, verdictIncomplete, "", ""},
		"holder cannot lead": {failing(vfs.OpMkdir, "leader.", answer(syscall.EIO)), direct, nfs, verdictIncomplete, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server, o := vfs.NewMem(0), testOptions()
				held := make(chan error)
				go func() { held <- runHolder(t.Context(), o, sideOf(c.holder(server), "a", c.mount)) }()
				var out bytes.Buffer
				taken := runTaker(t.Context(), o, sideOf(c.taker(server), "b", nfs), side{}, &out, io.Discard)
				for role, err := range map[string]error{roleTaker: taken, roleHolder: <-held} {
					if (err == nil) != (c.verdict == verdictSafe) || errors.Is(err, ErrUnsafe) != (c.verdict == verdictUnsafe) {
						t.Errorf("%s: %v", role, err)
					}
				}
				var r report
				if err := json.Unmarshal(out.Bytes(), &r); err != nil {
					t.Fatal(err)
				}
				failed := slices.ContainsFunc(r.Steps, func(s *step) bool { return !s.OK && (c.failed == "" || s.Name == c.failed) })
				if r.Verdict != c.verdict || r.Fences != (c.verdict == verdictSafe) || failed != (c.failed != "") || !strings.Contains(out.String(), c.says) {
					t.Errorf("want %s: %s", c.verdict, &out)
				}
				requireEmpty(t, server)
			})
		})
	}
}

func requireEmpty(t *testing.T, disk vfs.FS) {
	t.Helper()
	root, err := disk.OpenDir(".")
	if err != nil {
		t.Fatal(err)
	}
	if left, err := root.List(); err != nil || len(left) > 0 {
		t.Errorf("%v is left, %v", left, err)
	}
}

func TestOneClientIsPointedOut(t *testing.T) {
	for kind, noted := range map[string]bool{"ext4": false, "nfs4": true} {
		synctest.Test(t, func(t *testing.T) {
			both, o := sideOf(vfs.NewMem(0), "a", vfs.Mount{Type: kind}), testOptions()
			o.JSON = false
			var out bytes.Buffer
			err := runBoth(t.Context(), o, both, both, &out, io.Discard)
			if err != nil || strings.Contains(out.String(), "one client") != noted || !strings.Contains(out.String(), safeText) {
				t.Errorf("%s: %v: %s", kind, err, &out)
			}
		})
	}
}

func TestSecondMountOfAnotherVolume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		other, o := vfs.NewMem(0), testOptions()
		o.SecondMount = "other"
		err := runBoth(t.Context(), o, sideOf(other, "a", vfs.Mount{}), sideOf(vfs.NewMem(0), "b", vfs.Mount{}), io.Discard, io.Discard)
		if err == nil || !strings.Contains(err.Error(), "the same directory") {
			t.Error(err)
		}
		requireEmpty(t, other)
	})
}

func TestInterruptionLeavesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		both := sideOf(vfs.NewMem(0), "a", vfs.Mount{})
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second) // during the freeze
		defer cancel()
		if err := runBoth(ctx, testOptions(), both, both, io.Discard, io.Discard); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
		requireEmpty(t, both.disk)
	})
}
