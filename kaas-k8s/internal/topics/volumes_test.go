package topics

import (
	"maps"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

var testPool = pool{
	{Name: "default"},
	{Name: "bulk", Labels: map[string]string{"class": "standard"}},
	{Name: "premium", Labels: map[string]string{"class": "premium"}, Reserved: true},
	{Name: "old", Cordoned: true},
}

// placed puts the first partition of a topic on a volume, from where it shall move to another.
func placed(row *assignment.Topic, volume, target string) *assignment.Topic {
	row.Partitions[0].Volume, row.Partitions[0].Target = volume, target
	return row
}

func TestStatusTellsWherePartitionsLie(t *testing.T) {
	row := rowOf(liveID, assignment.Live, "a")
	row.Partitions = []assignment.Partition{{}, {Volume: "premium"}, {Volume: "bulk", Target: "default"}, {Volume: "bulk"}}
	status := servedStatus(resourceOf("a"), &situation{live: row, pool: testPool, outside: 1})
	want := map[string]string{"0": "default", "1": "premium", "2": "bulk", "3": "bulk"}
	if !maps.Equal(status.VolumeAssignments, want) || status.Volume != "bulk,default,premium" || status.PartitionsToMove != 1 || status.PartitionsOutsideSpec != 1 {
		t.Errorf("status %+v", status)
	}
}

func TestWarningsAboutMoves(t *testing.T) {
	for _, test := range []struct{ asked, volume, target, want string }{
		{"bulk", "", "bulk", ""},
		{"bulk", "bulk", "", "all partitions are on the volume bulk: remove the annotation"},
		{"old", "old", "", "all partitions are on the volume old: remove the annotation"},
		{"old", "", "", "the volume old is cordoned and takes no partitions"},
		{"bulk", "gone", "bulk", "partitions are on the volume gone, which the brokers do not have"},
		{"blk", "", "", `there is no volume "blk": correct the annotation kaas.rs/migrate-to-volume. There are default, bulk, premium, old (cordoned)`},
	} {
		row := placed(rowOf(liveID, assignment.Live, "a"), test.volume, test.target)
		_, got := warning(resourceOf("a", annotated(MigrateAnnotation, test.asked)), &situation{live: row, pool: testPool})
		if !strings.HasPrefix(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%+v: %q", test, got)
		}
	}
}
