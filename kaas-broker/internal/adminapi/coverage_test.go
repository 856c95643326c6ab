package adminapi

import (
	"errors"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestCheckCoverage(t *testing.T) {
	serving := func(partitions ...int) *kmsg.Tags {
		tags := new(kmsg.Tags)
		Put(tags, Coverage{Served: partitions, Total: 4})
		return tags
	}
	for name, c := range map[string]struct {
		responses []*kmsg.Tags
		missing   []int
	}{
		"complete":                  {[]*kmsg.Tags{serving(0, 3), serving(), serving(1, 2)}, nil},
		"two are missing":           {[]*kmsg.Tags{serving(0), serving(2)}, []int{1, 3}},
		"a duplicate hides nothing": {[]*kmsg.Tags{serving(0, 1), serving(1, 2)}, []int{3}},
		"an earlier release":        {[]*kmsg.Tags{serving(0), {}}, nil},
	} {
		var missing []int
		err := CheckCoverage(c.responses)
		if incomplete, is := errors.AsType[*IncompleteError](err); is {
			missing, err = incomplete.Partitions, nil
		}
		if err != nil || !slices.Equal(missing, c.missing) {
			t.Errorf("%s: missing %v, want %v; error %v", name, missing, c.missing, err)
		}
	}
}
