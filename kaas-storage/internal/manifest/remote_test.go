package manifest_test

import (
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

func TestMissingRemoteAfterARunWasCut(t *testing.T) {
	segment := func(run uint64, base, end int64) manifest.RemoteSegment {
		return manifest.RemoteSegment{RemoteKey: manifest.RemoteKey{Run: run, Base: base, End: end}}
	}
	m := &manifest.Manifest{Remote: &manifest.RemoteState{
		Runs: []manifest.RemoteRun{{ID: 1, First: 0, End: 50}, {ID: 2, First: 50, End: 120}},
	}}
	// The first run was cut inside its segment, which keeps its end and is listed after the next one.
	cut, second, third := segment(1, 0, 100), segment(2, 50, 70), segment(2, 70, 120)
	for name, c := range map[string]struct {
		listed []manifest.RemoteSegment
		want   [][2]int64
	}{
		"all are stored":      {[]manifest.RemoteSegment{second, cut, third}, nil},
		"the cut one is lost": {[]manifest.RemoteSegment{second, third}, [][2]int64{{0, 50}}},
		"the second is lost":  {[]manifest.RemoteSegment{cut, third}, [][2]int64{{50, 70}}},
		"the third is lost":   {[]manifest.RemoteSegment{second, cut}, [][2]int64{{70, 120}}},
	} {
		if got := m.MissingRemote(c.listed, 0, 120); !slices.Equal(got, c.want) {
			t.Errorf("%s: the gaps are %v, want %v", name, got, c.want)
		}
	}
}

func TestExpiredEndAfterARunWasCut(t *testing.T) {
	m := &manifest.Manifest{Remote: &manifest.RemoteState{
		LocalStart: 120,
		Runs:       []manifest.RemoteRun{{ID: 1, First: 0, End: 50}, {ID: 2, First: 50, End: 120}},
	}}
	// The segment from 50 to 70 is lost. The cut one is listed last, and shows that none has expired.
	listed := []manifest.RemoteSegment{
		{RemoteKey: manifest.RemoteKey{Run: 2, Base: 70, End: 90, Position: 2000}},
		{RemoteKey: manifest.RemoteKey{Run: 1, Base: 0, End: 100}},
	}
	if got := m.ExpiredEnd(listed); got != 0 {
		t.Errorf("the log starts at %d, although offset 0 is stored", got)
	}
	if got := m.ExpiredEnd(listed[:1]); got != 70 {
		t.Errorf("without the older segments the log starts at %d, want 70", got)
	}
}

func TestEmptyObjectIsTruncatedAlsoAtTheCutOfItsRun(t *testing.T) {
	var v manifest.TierView
	v.Runs = []manifest.RemoteRun{{ID: 1, First: 0, End: 150}, {ID: 2, First: 150, End: 300, Bytes: 10}}
	served := []manifest.RemoteSegment{
		{RemoteKey: manifest.RemoteKey{Run: 1, Base: 100, End: 200, Position: 4000}},
		{RemoteKey: manifest.RemoteKey{Run: 2, Base: 150, End: 300}, Size: 20},
	}
	if whole := v.BeforeTruncated(served); len(whole) != 0 {
		t.Errorf("%d objects count as whole", len(whole))
	}
}
