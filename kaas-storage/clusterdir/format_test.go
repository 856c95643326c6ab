package clusterdir_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

var raising = clusterdir.Format{Level: 1, Target: 2, Ceiling: 2, Epoch: 1}

func expectFormat(t *testing.T, fs vfs.FS, want clusterdir.Format, version string) {
	t.Helper()
	got, err := open(t, fs, clusterdir.Options{Level: clusterdir.MaxLevel()}).Format()
	must.Succeed(t, err)
	if got != want {
		t.Errorf("format %+v, want %+v", got, want)
	}
	expectVersion(t, fs, version)
}

func expectVersion(t *testing.T, fs vfs.FS, version string) {
	t.Helper()
	data, err := vfs.ReadFile(openDir(t, fs, "."), clusterdir.IdentityName, 1<<10)
	must.Succeed(t, err)
	if !strings.HasPrefix(string(data), `{"version":`+version+",") {
		t.Errorf("want version %s: %s", version, data)
	}
}

func TestVersionFollowsTheCeiling(t *testing.T) {
	fs := faultfs.NewCrash(0)
	d := open(t, fs, clusterdir.Options{})
	expectFormat(t, fs, clusterdir.FormatAt(clusterdir.BaseLevel), "1")
	_, err := d.Claim(t.Context())
	must.Succeed(t, err)
	for _, step := range []struct {
		format  clusterdir.Format
		version string
	}{
		{raising, "3"},
		{clusterdir.Format{Level: 2, Target: 2, Ceiling: 2, Epoch: 2}, "3"},
		{clusterdir.Format{Level: 3, Target: 3, Ceiling: 3, From: 2, Epoch: 3}, "3"},
		{clusterdir.Format{Level: 1, Target: 1, Ceiling: 3, Epoch: 4}, "3"},
		{clusterdir.Format{Level: 1, Target: 1, Ceiling: 1, Epoch: 5}, "1"},
	} {
		must.Succeed(t, d.SetFormat(step.format, d.CheckClaim))
		expectFormat(t, fs.PowerCut(faultfs.SurviveNone), step.format, step.version)
	}
	if err := d.SetFormat(raising, d.CheckClaim); !errors.Is(err, clusterdir.ErrFormatChanged) {
		t.Errorf("an outdated format: %v", err)
	}
}

func TestFormatsThatAreRefused(t *testing.T) {
	for content, want := range map[string]error{
		`"version":3,"format":{"level":1,"target":99,"ceiling":99}`:           storage.ErrFutureVersion,
		`"version":4,"format":{"level":2,"target":2,"ceiling":2}`:             storage.ErrFutureVersion,
		`"version":3,"state":"x","format":{"level":2,"target":2,"ceiling":2}`: storage.ErrFutureVersion,
		`"version":3,"format":{"level":2,"target":2,"ceiling":2,"from":2}`:    clusterdir.ErrFormat,
		`"version":3`: clusterdir.ErrFormat,
		`"version":1,"format":{"level":2,"target":2,"ceiling":2}`: clusterdir.ErrFormat,
		`"version":3,"format":{"level":2,"target":1,"ceiling":2}`: clusterdir.ErrFormat,
	} {
		fs := vfs.NewMem(0)
		write(t, fs, clusterdir.IdentityName, `{"clusterId":"ours",`+content+"}\n")
		if _, err := clusterdir.Open(t.Context(), fs, clusterdir.Options{}); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", content, err, want)
		}
	}
}

// The next controller takes over before each file call of SetFormat in turn. What it then reads must
// not change under it.
func TestReplacedControllerCannotSetTheFormat(t *testing.T) {
	for at, reached := 0, true; reached; at++ {
		fs := vfs.NewMem(0)
		next := open(t, fs, clusterdir.Options{})
		var seen clusterdir.Format
		armed, calls := false, 0
		old := open(t, faultfs.NewFault(fs, func(op vfs.Op) error {
			if !armed || op.After {
				return nil
			}
			if calls++; calls == at+1 {
				_, err := next.Claim(t.Context())
				must.Succeed(t, errors.Join(err, next.FenceFormat()))
				seen, err = next.Format()
				must.Succeed(t, err)
			}
			return nil
		}), clusterdir.Options{})
		_, err := old.Claim(t.Context())
		must.Succeed(t, err)
		armed = true
		_ = old.SetFormat(raising, old.CheckClaim)
		armed, reached = false, calls > at
		if now, err := next.Format(); reached && (err != nil || now != seen) {
			t.Fatalf("replaced before call %d: the format went from %+v to %+v, %v", at, seen, now, err)
		}
	}
}

func TestMoveKeepsTheLevelAndFencesJournals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from, to := usedDirectory(t), faultfs.NewCrash(0)
		must.Succeed(t, open(t, from, clusterdir.Options{}).SetFormat(raising, func() error { return nil }))
		const journal = storage.JournalDir + "/1-1.ABCDEFGHIJKLMNOPQRSTUVWXYZ"
		must.Succeed(t, from.MkdirAll(journal+"/open"))
		must.Succeed(t, vfs.WriteFileAtomic(openDir(t, from, journal), "entries", []byte("offsets")))
		mustMove(t, from, to)
		expectFormat(t, to, raising, "3")
		expectVersion(t, from, "3") // an earlier release must not take the move back
		if copied := names(t, to, journal); len(copied) != 1 || copied[0] != "entries" {
			t.Errorf("the copy of the journal has %v", copied)
		}
	})
}

// Released brokers offer this level to their clusters, also with a later version of this module.
func TestMaxLevelNeverRises(t *testing.T) {
	if got := clusterdir.MaxLevel(); got != 5 {
		t.Errorf("MaxLevel is %d: raise latestLevel instead", got)
	}
}

func TestCallerLimitsTheLevel(t *testing.T) {
	fs, limited := vfs.NewMem(0), clusterdir.Options{MaxLevel: clusterdir.BaseLevel}
	if _, err := clusterdir.Open(t.Context(), fs, clusterdir.Options{Level: 2, MaxLevel: 1}); !errors.Is(err, clusterdir.ErrFormat) {
		t.Errorf("a new directory above the limit: %v", err)
	}
	dir, claimed := open(t, fs, limited), func() error { return nil }
	if dir.SetFormat(raising, claimed) == nil {
		t.Error("the level was raised above the limit")
	}
	must.Succeed(t, open(t, fs, clusterdir.Options{}).SetFormat(raising, claimed))
	_, readErr := dir.Format()
	_, openErr := clusterdir.Open(t.Context(), fs, limited)
	if !errors.Is(readErr, storage.ErrFutureVersion) || !errors.Is(openErr, storage.ErrFutureVersion) {
		t.Errorf("Format: %v; Open: %v", readErr, openErr)
	}
}
