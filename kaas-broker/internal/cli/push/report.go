package push

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// Report says what a command has done. In a dry run, it says what it would do.
type Report struct {
	// Written is false in a dry run, and if a check has failed.
	Written bool `json:"written"`
	// Complete means that the target has all selected records and offsets.
	Complete bool          `json:"complete"`
	Topics   []TopicReport `json:"topics"`
	Groups   []GroupReport `json:"groups"`
	Warnings []string      `json:"warnings,omitempty"`
}

// TopicReport is the part of a Report about one topic.
type TopicReport struct {
	Name            string            `json:"name"`
	Partitions      int               `json:"partitions"`
	Created         bool              `json:"created"`
	AddedPartitions int               `json:"addedPartitions"`
	Settings        map[string]string `json:"settings"`
	Records         int64             `json:"records"`
	Markers         int64             `json:"markers"`
	// Left counts the offsets that are still to be copied. It is -1 if a part of the topic has stopped.
	Left int64 `json:"left"`
	// ReplicationFactor is that of a created topic.
	ReplicationFactor int `json:"replicationFactor,omitempty"`
	// NewOffsets means that offsets differ between the clusters.
	NewOffsets bool   `json:"newOffsets"`
	Error      string `json:"error,omitempty"`
}

// GroupReport is the part of a Report about one group.
type GroupReport struct {
	Name  string `json:"name"`
	Share bool   `json:"share"`
	// Partitions counts its offsets in the selected topics, and Changed those that are set on the
	// target.
	Partitions int    `json:"partitions"`
	Changed    int    `json:"changed"`
	Error      string `json:"error,omitempty"`
}

// Failed reports whether a topic or a group has an error.
func (r *Report) Failed() bool {
	return slices.ContainsFunc(r.Topics, func(t TopicReport) bool { return t.Error != "" }) ||
		slices.ContainsFunc(r.Groups, func(g GroupReport) bool { return g.Error != "" })
}

func (p *Push) report() *Report {
	r := &Report{Written: p.copying, Topics: []TopicReport{}, Groups: []GroupReport{}}
	for _, t := range p.sortedTopics() {
		if r.Topics = append(r.Topics, t.report()); r.Topics[len(r.Topics)-1].Markers > 0 {
			p.warnf("kafka-go delivers markers as messages: if it reads a topic that gets markers, copy that topic with --new-offsets")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.groups)) {
		g := p.groups[name]
		r.Groups = append(r.Groups, GroupReport{name, g.share, len(g.offsets), len(g.written), errorText(g.err)})
		p.warnOfGroup(g)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	r.Warnings = slices.Clone(p.warnings)
	return r
}

func (t *topic) report() TopicReport {
	r := TopicReport{
		Name: t.name, Partitions: t.count, Created: t.created, AddedPartitions: t.added, Settings: t.settings, Error: errorText(t.err),
		ReplicationFactor: t.replicas,
	}
	stopped := 0
	for _, part := range t.partitions {
		s := part.progress()
		r.Records, r.Markers, r.Left, r.NewOffsets = r.Records+s.records, r.Markers+s.markers, r.Left+s.left, r.NewOffsets || s.moved
		if s.stopped && s.err != nil && !t.gone {
			r.Error, stopped = cmp.Or(r.Error, fmt.Sprintf("partition %d: %v", part.source.partition, s.err)), stopped+1
		}
	}
	if r.Error != "" || t.gone {
		r.Left = adminapi.Unknown
	}
	if stopped > 1 {
		r.Error += fmt.Sprintf(" (%d partitions have errors)", stopped)
	}
	return r
}

func (p *Push) warnOfGroup(g *group) {
	if g.active && !p.Follow && (p.copying || p.DryRun) {
		p.warnf("group %s still has members on kaas: stop them before the last push", g.name)
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// Progress says in one line what the command is doing. Any goroutine may call it.
func (p *Push) Progress() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.copying {
		return "checking both clusters"
	}
	const atLeast = "at least " // what is left of a stopped partition is unknown
	var records, left int64
	obstacle, bound := errorText(p.roundErr), ""
	for _, t := range p.sortedTopics() {
		if t.gone {
			continue
		} else if t.err != nil {
			obstacle, bound = cmp.Or(obstacle, t.name+": "+t.err.Error()), atLeast
		}
		for _, part := range t.partitions {
			s := part.progress()
			if s.stopped || t.err != nil {
				s.left, bound = 0, atLeast
			}
			if records, left = records+s.records, left+s.left; obstacle == "" && s.err != nil {
				obstacle = fmt.Sprintf("%s: %v", part, s.err)
			} else if obstacle == "" && s.openTransaction {
				obstacle = fmt.Sprintf("waiting for an open transaction in %s on kaas (see kaas transactions)", part)
			} else if obstacle == "" && s.markersLeft > maxMarkers {
				obstacle = fmt.Sprintf("%s needs %d more markers", part, s.markersLeft)
			}
		}
	}
	line := fmt.Sprintf("records: %d copied, %s%d left", records, bound, left)
	switch {
	case obstacle != "":
		return line + "; " + obstacle
	case left == 0 && !p.Follow:
		return fmt.Sprintf("%s; waiting until kaas has been quiet for %v", line, quietTime)
	}
	return line
}
