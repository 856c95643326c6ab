package doctor

import (
	"slices"
	"testing"
)

func TestStorageNotesFailNothing(t *testing.T) {
	s := readyCluster()
	for _, b := range s.Brokers {
		b.Checkup.StorageNotes = []string{"slow", "slow"}
	}
	result := Examine(s, nil)
	if c := result.Checks[0]; !result.OK || c.State != Passed || !slices.Equal(c.Notes, []string{"brokers 0, 1: slow"}) {
		t.Errorf("OK is %t, with %+v", result.OK, c)
	}
}
