package observe

import (
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

func (g *Gauges) observeMirrors(o metric.Observer) {
	for _, m := range g.broker.Cluster.Mirrors().Statuses() {
		name := attribute.String("mirror", m.Name)
		g.observeMirrorTopics(o, name, m.Topics)
		g.observeMirrorGroups(o, name, m.Groups)
		o.ObserveFloat64(g.mirrorOffsetsAge, max(m.OffsetsAgeSeconds, m.OffsetsOverdueSeconds), attributes(name))
		if m.SourceError != "" {
			o.ObserveInt64(g.mirrorSourceUp, 0, attributes(name))
		} else if m.Synced {
			o.ObserveInt64(g.mirrorSourceUp, 1, attributes(name))
		}
	}
}

// observeMirrorTopics leaves out unknown values, which must not pass for zero.
func (g *Gauges) observeMirrorTopics(o metric.Observer, mirror attribute.KeyValue, topics []adminapi.MirrorTopic) {
	counts := map[adminapi.MirrorState]int64{}
	for _, t := range topics {
		counts[t.State]++
		of := attributes(mirror, attribute.String("topic", t.Name))
		observe := func(gauge metric.Int64Observable, value int64) {
			if value != adminapi.Unknown {
				o.ObserveInt64(gauge, value, of)
			}
		}
		observe(g.mirrorMissed, t.RecordsMissed)
		if t.State == adminapi.StatePromoted {
			observe(g.mirrorLeftBehind, t.RecordsLeftBehind)
			continue
		}
		observe(g.mirrorLagRecords, t.Lag())
		if t.LagSeconds != adminapi.Unknown || t.LagUnknownSeconds > 0 {
			o.ObserveFloat64(g.mirrorLag, max(t.LagSeconds, t.LagUnknownSeconds), of)
		}
	}
	for _, state := range adminapi.MirrorStates() {
		o.ObserveInt64(g.mirrorTopics, counts[state], attributes(mirror, attribute.String("state", string(state))))
	}
}

func (g *Gauges) observeMirrorGroups(o metric.Observer, mirror attribute.KeyValue, groups []adminapi.MirrorGroup) {
	counts := map[adminapi.GroupState]int64{adminapi.GroupCurrent: 0, adminapi.GroupBehind: 0, adminapi.GroupLocal: 0}
	var blocked int64
	for _, group := range groups {
		if counts[group.State]++; group.Blocked {
			blocked++
		}
	}
	for state, n := range counts {
		o.ObserveInt64(g.mirrorGroups, n, attributes(mirror, attribute.String("state", string(state))))
	}
	o.ObserveInt64(g.mirrorGroupsBlocked, blocked, attributes(mirror))
}
