package logdirs_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/logdirs"
)

// TestHidden: a volume is not empty because a broker cannot see what lies there.
func TestHidden(t *testing.T) {
	data, bulk, old := kmsg.DescribeLogDirsResponseDir{Dir: "/data"}, kmsg.DescribeLogDirsResponseDir{Dir: "/bulk"}, kmsg.DescribeLogDirsResponseDir{Dir: "/old"}
	offline := kmsg.DescribeLogDirsResponseDir{Dir: "/bulk", ErrorCode: kerr.KafkaStorageError.Code}
	for name, test := range map[string]struct {
		second []kmsg.DescribeLogDirsResponseDir // of broker 2
		from   string
		want   string
	}{
		"seen by all":    {[]kmsg.DescribeLogDirsResponseDir{data, bulk, old}, "/bulk", ""},
		"away":           {[]kmsg.DescribeLogDirsResponseDir{data, offline, old}, "/bulk", "left on /bulk, which brokers [2] cannot use"},
		"not configured": {[]kmsg.DescribeLogDirsResponseDir{data, old}, "/bulk", "left on /bulk, which brokers [2] cannot use"},
		"another volume": {[]kmsg.DescribeLogDirsResponseDir{data, offline, old}, "/old", ""},
		"of a topic":     {[]kmsg.DescribeLogDirsResponseDir{data, offline, old}, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			view := logdirs.Hear(map[int32][]kmsg.DescribeLogDirsResponseDir{1: {data, bulk, old}, 2: test.second})
			job := &logdirs.Job{From: test.from}
			if got := job.Hidden(view); (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func holding(dir string, future bool) kmsg.DescribeLogDirsResponseDir {
	partitions := []kmsg.DescribeLogDirsResponseDirTopicPartition{{IsFuture: future}}
	return kmsg.DescribeLogDirsResponseDir{Dir: dir, Topics: []kmsg.DescribeLogDirsResponseDirTopic{{Topic: "t", Partitions: partitions}}}
}

// The volume /bulk is offline, and /old is drained. Only t-0 is listed, on the default volume.
func TestDrainOverlooksNoPartition(t *testing.T) {
	for name, c := range map[string]struct {
		volumes       []string
		deleted       bool
		waits, failed bool
	}{
		"all are listed":                {volumes: []string{"default"}},
		"on the offline volume":         {volumes: []string{"default", "/bulk"}},
		"changing its leader":           {volumes: []string{"default", "/old"}, waits: true},
		"listed by an outdated broker":  {volumes: []string{"/old"}, waits: true},
		"an earlier release, listed":    {volumes: []string{""}},
		"an earlier release, unlisted":  {volumes: []string{"", ""}, waits: true},
		"soft-deleted, name used again": {volumes: []string{"/old"}, deleted: true, failed: true},
		"soft-deleted elsewhere":        {volumes: []string{"default"}, deleted: true},
	} {
		view := logdirs.Hear(map[int32][]kmsg.DescribeLogDirsResponseDir{
			1: {holding("/data", false), {Dir: "/bulk", ErrorCode: kerr.KafkaStorageError.Code}, {Dir: "/old"}},
		})
		obstacle, err := (&logdirs.Job{From: "/old"}).Unlisted(view, []adminapi.Placement{{Topic: "t", Volumes: c.volumes, Deleted: c.deleted}})
		if (obstacle != "") != c.waits || (err != nil) != c.failed {
			t.Errorf("%s: obstacle %q, error %v", name, obstacle, err)
		}
	}
}

func TestDrainCancelsAMoveToItsVolume(t *testing.T) {
	view := logdirs.Hear(map[int32][]kmsg.DescribeLogDirsResponseDir{1: {holding("/data", false), holding("/old", true)}})
	if moves, err := (&logdirs.Job{From: "/old"}).Plan(t.Context(), view); err != nil || len(moves) != 1 || moves[0].Target != "default" {
		t.Errorf("plan: %+v, %v", moves, err)
	}
}
