package streamsmember

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestCheck(t *testing.T) {
	task := []kmsg.TaskIDs{{SubtopologyID: "0", Partitions: []int32{1}}}
	for name, c := range map[string]struct {
		members Members
		want    error
	}{
		"a standby in another process":  {Members{{Process: "a", Active: task}, {Process: "b", Standby: task}}, nil},
		"active twice":                  {Members{{Process: "a", Active: task}, {Process: "b", Active: task}}, ErrTaskHeldTwice},
		"a standby in the same process": {Members{{Process: "a", Active: task}, {Process: "a", Standby: task}}, ErrTaskHeldTwice},
		"both roles on one member":      {Members{{Process: "a", Active: task, Standby: task}}, ErrTaskHeldTwice},
	} {
		if err := c.members.Check(); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}
