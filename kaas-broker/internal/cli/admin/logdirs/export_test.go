package logdirs

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// Hear makes a view of what brokers say, as Look does.
func Hear(answers map[int32][]kmsg.DescribeLogDirsResponseDir) *View {
	view := &View{paths: map[int32]map[string]string{}}
	for broker, dirs := range answers {
		view.add(tale{broker: broker, volumes: configured(nil, dirs), dirs: dirs})
	}
	view.findBlind()
	view.sort()
	return view
}

// Hidden is why a job does not end though nothing seems to be left.
func (j *Job) Hidden(view *View) string { return j.hidden(view) }

// Unlisted compares a view with the controller's list, and returns the job's obstacle and verdict.
func (j *Job) Unlisted(view *View, placements []adminapi.Placement) (string, error) {
	view.compare(placements)
	return j.unlisted(view), j.checkDeleted(view)
}
