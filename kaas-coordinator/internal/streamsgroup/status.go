package streamsgroup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// statuses has Kafka's order and details. delay is the result of assign.
func (m *Machine) statuses(env Env, member *member, delay string) (all []streams.Status) {
	addf := func(code streams.StatusCode, format string, args ...any) {
		all = append(all, streams.Status{Code: code, Detail: fmt.Sprintf(format, args...)})
	}
	if epoch := m.layout.declared.Epoch; member.TopologyEpoch < epoch {
		addf(streams.StaleTopology, "The member's topology epoch %d is behind the group's topology epoch %d.", member.TopologyEpoch, epoch)
	}
	if delay != "" {
		addf(streams.AssignmentDelayed, "Assignment delayed due to the configured %s.", delay)
	}
	if !m.isReady() {
		all = append(all, *m.plan.Status)
	}
	if m.shutdownBy != "" {
		addf(streams.ShutdownApplication,
			"Streams group member %s encountered a fatal error and requested a shutdown for the entire application.", m.shutdownBy)
	}
	if missing := slices.DeleteFunc(slices.Clone(env.Settings.RackAwareTags), member.hasTag); len(missing) > 0 {
		addf(streams.MissingClientTags, "Missing required client tags for rack-aware standby assignment: [%s]. "+
			"Configure them via 'client.tag.<tagKey>' in your Streams config.", strings.Join(missing, ", "))
	}
	return all
}

func (m *Machine) noteShutdown(r *Request) {
	if r.Shutdown && m.shutdownBy == "" {
		m.shutdownBy = r.MemberID
	}
}

func (p *profile) hasTag(key string) bool {
	return slices.ContainsFunc(p.ClientTags, func(tag streams.KeyValue) bool { return tag.Key == key })
}
