package manifest_test

import (
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

func TestBelowDropsTheEpochOfAnEmptiedLog(t *testing.T) {
	emptied := manifest.LeaderEpochs{}.Note(3, 0).Trim(5)
	if got, want := emptied.Note(4, 5).Below(6), (manifest.LeaderEpochs{}).Note(4, 5); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// Remote objects of v0.0.5 and v0.0.6 can have such a manifest.
func TestDecodeDropsAnEpochWithoutRecords(t *testing.T) {
	want := manifest.LeaderEpochs{}.Note(4, 5)
	data, err := (&manifest.Manifest{Epoch: 4, LeaderEpochs: slices.Concat(manifest.LeaderEpochs{}.Note(3, 5), want)}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if m, err := manifest.Decode(data); err != nil || !slices.Equal(m.LeaderEpochs, want) {
		t.Errorf("got %+v, %v", m, err)
	}
}
