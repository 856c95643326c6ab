package statuspage

import (
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// Streams is what only a streams group has.
type Streams struct {
	Tasks     int    `json:"tasks"`
	Processes int    `json:"processes"`
	NotReady  string `json:"not_ready,omitempty"` // the reason for that state
}

// Tasks are those of a member of a streams group, as SUBTOPOLOGY:PARTITIONS and shortened if long.
type Tasks struct {
	Process string `json:"process"`
	Active  string `json:"active"`
	Standby string `json:"standby"`
}

// withStreams adds to a streams group and its members.
func (b Broker) withStreams(g Group, of *coordinator.GroupSummary) Group {
	s := of.Streams
	if s == nil {
		return g
	}
	if g.Streams = (Streams{Tasks: s.Tasks, Processes: s.Processes}); s.NotReady != nil {
		g.Streams.NotReady = displayName(s.NotReady.Detail)
		if failure, _ := b.StreamsApps.Failure(of.ID); failure != "" && s.NotReady.Code == streams.MissingInternalTopics {
			g.Streams.NotReady += "; " + displayName(failure)
		}
	}
	for i := range min(len(g.Consumers), len(s.Members)) { // both are sorted by id
		c, m := &g.Consumers[i], &s.Members[i]
		active, standby := taskSet(m.Assignment.Active), taskSet(m.Assignment.Standby)
		c.Tasks = Tasks{displayName(m.ProcessID), displayName(active.String()), displayName(standby.String())}
		c.Reconciling = c.Reconciling || !maps.EqualFunc(standby, taskSet(m.Target.Standby), slices.Equal)
	}
	return g
}

func taskSet(tasks []streams.Tasks) display.PartitionSet {
	set := display.PartitionSet{}
	for _, t := range tasks {
		set[t.Subtopology] = t.Partitions
	}
	return set
}
