package cli

import (
	"cmp"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func streamsRows(g *admin.StreamsGroup) [][]any {
	if g == nil {
		return nil
	}
	rows := [][]any{{"Processes:", g.Processes}}
	if g.NotReady != "" {
		rows = append(rows, []any{"Not ready:", g.NotReady})
	}
	return rows
}

// writeStreamsTasks shows the topology, and each member's tasks as SUBTOPOLOGY:PARTITIONS.
func writeStreamsTasks(p *page, g *admin.Group) {
	var subtopologies, members [][]any
	for _, s := range g.Streams.Subtopologies {
		subtopologies = append(subtopologies, []any{s.ID, s.Tasks, strings.Join(s.Inputs(), ","), strings.Join(s.Changelogs, ",")})
	}
	p.paragraph()
	p.table("SUBTOPOLOGY TASKS INPUTS CHANGELOGS", subtopologies)
	for _, m := range g.Members {
		s := m.Streams
		members = append(members, []any{m.ID, *cmp.Or(m.InstanceID, new("")), s.Process, *m.Epoch, m.Lag, s.Active, s.Standby, s.TargetActive, s.TargetStandby, m.Rack})
	}
	if len(members) > 0 {
		p.paragraph()
		p.table("MEMBER INSTANCE PROCESS EPOCH LAG ACTIVE STANDBY TARGET-ACTIVE TARGET-STANDBY RACK", members)
	}
}
