package assignment_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
)

// A buffer that grows line by line would make this six times the file's size.
func TestEncodingSizesItsBufferOnce(t *testing.T) {
	a := new(assignment.Assignment).Edit(func(d *assignment.Draft) {
		for i := range 500 {
			large := topic(fmt.Sprint("topic-", i), 1)
			large.Config = map[string]string{"leader.replication.throttled.replicas": strings.Repeat("0:1,", 2000) + "0:1"}
			d.Put(large)
		}
	})
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	data, err := a.Encode()
	runtime.ReadMemStats(&after)
	must.Succeed(t, err)
	// It is twice the size, and nearly four times with the race detector.
	if times := float64(after.TotalAlloc-before.TotalAlloc) / float64(len(data)); times > 5 {
		t.Errorf("%.1f times the file's size were allocated", times)
	}
}
