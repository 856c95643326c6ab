package repair

import (
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
)

func TestAdoptedMirrorTopicIsNotPromoted(t *testing.T) {
	known := assignment.Mirror{Name: "west", State: assignment.Following, SourceID: uuid.UUID{2}}
	for name, c := range map[string]struct {
		hint   *assignment.Topic
		want   assignment.Mirror
		report string
	}{
		"its row is readable": {&assignment.Topic{State: assignment.Live, Mirror: known}, known, "follows the mirror west"},
		"its row is lost":     {nil, assignment.Mirror{Name: "east", State: assignment.Following, SourceID: uuid.Max}, "promote --force east orders"},
	} {
		t.Run(name, func(t *testing.T) {
			var report string
			r := newRepair(Options{Summary: new(Summary), Report: func(line string) { report += line }})
			r.before = metadata{mirrors: map[string]policy.Mirror{"east": {}, "west": {}}, hints: map[uuid.UUID]*assignment.Topic{{1}: c.hint}}
			orders := &topic{
				row:  &assignment.Topic{Name: "orders", ID: uuid.UUID{1}, State: assignment.Live},
				dirs: map[int32][]directory{0: {{DirState: logtool.DirState{HasManifest: true}, following: true}}},
			}
			r.adopt(orders, 1)
			r.repairMirror(orders)
			if err := r.Summary.Finish(r.Report); err != nil || orders.row.Mirror != c.want || !strings.Contains(report, c.report) {
				t.Errorf("got %+v, %v after: %s", orders.row.Mirror, err, report)
			}
		})
	}
}
