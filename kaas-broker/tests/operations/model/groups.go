package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

var groupRules = map[string]rule{
	"commit":                    (*step).commit,
	"join":                      (*step).join,
	"streams":                   (*step).streams,
	"poll":                      (*step).poll,
	"leave":                     (*step).leave,
	"acknowledge":               (*step).acknowledge,
	"reject":                    (*step).reject,
	"delete-offsets":            (*step).deleteOffsets,
	"kaas groups reset-offsets": (*step).resetOffsets,
	"kaas groups delete":        (*step).deleteGroup,
	"kaas groups describe":      (*step).describeGroup,
	"kaas groups list":          (*step).listGroups,
}

func (c *Cluster) group(name string) *Group {
	if c.Groups[name] == nil {
		c.Groups[name] = &Group{}
	}
	return c.Groups[name]
}

// isListed reports whether a group certainly exists. One without members and offsets may be gone.
func (c *Cluster) isListed(name string) (listed bool) {
	g := c.Groups[name]
	c.eachPartition(func(t *Topic, p *Partition) {
		listed = listed || t.deletion == nil && p.positions[name] != nil && !p.positions[name].optional
	})
	return g != nil && (listed || g.Share || g.Protocol != "")
}

// groupOfType finds or creates a group without members.
func (s *step) groupOfType(name string, share bool) (*Group, error) {
	if g := s.Groups[name]; g != nil && g.Share != share {
		if s.isListed(name) {
			return nil, fmt.Errorf("%.40s is a group of another type", name)
		}
		s.mayFailIf(true)
	}
	g := s.group(name)
	g.Share = share
	return g, refuseIf(g.Protocol != "", "the group has members")
}

// hasStaged reports whether an open transaction has a group's offsets in a topic; nil means any.
func (c *Cluster) hasStaged(group string, in *Topic) bool {
	for _, t := range c.Transactions {
		if slices.ContainsFunc(t.staged, func(o stagedOffset) bool { return o.group == group && (in == nil || o.topic == in.Serial) }) {
			return true
		}
	}
	return false
}

// unstage drops the pending offsets that a later commit or a deletion overrides.
func (c *Cluster) unstage(group string, p *Partition) { c.unstageUntil(time.Time{}, group, p) }

// unstageUntil keeps those that were sent after a time, unless that is zero.
func (c *Cluster) unstageUntil(sent time.Time, group string, p *Partition) {
	for _, open := range c.Transactions {
		open.staged = slices.DeleteFunc(open.staged, func(o stagedOffset) bool {
			t := c.withSerial(o.topic)
			return o.group == group && t != nil && t.Partitions[o.partition] == p && (sent.IsZero() || !o.sent.After(sent))
		})
	}
}

func (t *Topic) hasPosition(group string) bool {
	return slices.ContainsFunc(t.Partitions, func(p *Partition) bool { return p.positions[group] != nil })
}

// commit is: commit GROUP TOPIC PARTITION OFFSET
func (s *step) commit() error {
	name, offset := s.Args[0], int64(s.Number(3))
	_, p, err := s.partition(s.Args[1], s.Number(2), "read")
	if err = cmp.Or(s.needs("group", name, "read", "describe"), err); err != nil {
		return err
	}
	_, err = s.groupOfType(name, false)
	p.positions[name] = &position{low: offset, high: offset, time: s.began}
	s.unstage(name, p)
	return err
}

// join is: join GROUP TOPIC classic|consumer|share CLIENT-ID
func (s *step) join() error {
	name, protocol := s.Args[0], s.Args[2]
	if g := s.Groups[name]; g != nil && g.Protocol != "" && g.Protocol != Streams && g.Share == (protocol == "share") {
		return errUnplayable // the first member would have to take part in the rebalance
	}
	g, err := s.groupFor(name, protocol)
	if err != nil {
		return err
	}
	g.Protocol, g.Topic = protocol, s.Args[1]
	g.assigned = protocol == "consumer" && s.Topics[g.Topic] != nil
	return nil
}

// poll is a turn of a consumer that stays in its group: poll GROUP TOPIC
//
// It creates the topic if it is missing, reads each partition to its end, and commits.
func (s *step) poll() error {
	name := s.Args[0]
	t, err := s.autoCreate(s.Args[1])
	if err != nil {
		return err
	}
	g := s.group(name)
	g.Protocol, g.Topic, g.assigned = "classic", t.Name, true
	for _, p := range t.Partitions {
		p.positions[name] = &position{low: p.end, high: p.end + int64(len(s.Transactions)), time: s.began}
	}
	return nil
}

// ReplacesTopicOf reports whether a step gives the name that a group's member reads to another
// topic, in whose first partition the group has an offset.
func (m *Model) ReplacesTopicOf(group string, after *Model) bool {
	g := m.Here.Groups[group]
	if g == nil {
		return false
	}
	was, is := m.Here.Topics[g.Topic], after.Here.Topics[g.Topic]
	return was != nil && is != nil && was.Serial != is.Serial && is.Partitions[0].positions[group] != nil
}

func (s *step) leave() error {
	g := s.Groups[s.Args[0]]
	if g == nil || g.Protocol == "" {
		return errUnplayable
	}
	g.Protocol, g.Topic, g.left = "", "", s.began
	return nil
}

// acknowledge fetches and accepts shared records: acknowledge GROUP TOPIC PARTITION COUNT
func (s *step) acknowledge() error {
	name := s.Args[0]
	t := s.Topics[s.Args[1]]
	if g := s.Groups[name]; g == nil || !g.Share || t == nil || s.Number(2) >= len(t.Partitions) {
		return errNoEffect
	}
	p := t.Partitions[s.Number(2)]
	at := p.positions[name]
	if at == nil || at.low > p.end || at.implied && s.Groups[name].Topic != t.Name { // the fetch may choose a start offset
		if s.mayFailIf(true); at == nil {
			at = &position{low: p.end, expiry: expiry{optional: true}}
		}
		at.low, at.high = min(at.low, p.end), max(at.high, p.end+int64(len(s.Transactions)))
		p.positions[name] = at
		return nil
	}
	next := slices.DeleteFunc(slices.Clone(p.records), func(r *record) bool { return r.Offset < at.low })
	at.high, at.implied, at.response = p.end, false, nil
	if len(next) > 0 && !slices.ContainsFunc(next, func(r *record) bool { return r.optional }) {
		count := min(s.Number(3), len(next))
		for _, r := range next[:count] {
			s.prints(fmt.Sprintf("%d=%s ", r.Offset, r.Value))
		}
		if at.low = next[count-1].Offset + 1; count < len(next) {
			at.high = next[count].Offset
		}
	}
	_, err := s.topic(t.Name, "read")
	return cmp.Or(err, s.needs("group", name, "read"))
}

// deleteOffsets is: delete-offsets GROUP TOPIC
func (s *step) deleteOffsets() error {
	name := s.Args[0]
	t, err := s.topic(s.Args[1])
	g := s.Groups[name]
	if err != nil || g == nil {
		return errNoEffect
	}
	s.mayFailIf(!s.isListed(name) || g.Share && !t.hasPosition(name))
	s.unspecifiedIf(t.follows && s.Model.Source.Groups[name] != nil) // the mirror may import them again
	for _, p := range t.Partitions {
		delete(p.positions, name)
		s.unstage(name, p)
	}
	return refuseIf(g.Topic == t.Name || g.Share && g.Protocol != "", "the group has members")
}

func (s *step) resetOffsets() error {
	name := s.Args[0]
	topic, index, single := strings.Cut(s.Value("topic"), ":")
	t, p, err := s.partition(topic, number(index))
	if err != nil {
		return err
	}
	if _, err := s.groupOfType(name, s.Has("share") || s.Groups[name] != nil && s.Groups[name].Share); err != nil {
		return err
	}
	chosen := t.Partitions
	if single {
		chosen = []*Partition{p}
	}
	for _, p := range chosen {
		offset := min(max(int64(number(s.Value("to"))), p.start), p.end) // earliest reads as 0
		if s.Value("to") == "latest" {
			offset = p.end
		}
		at := &position{low: offset, high: offset, time: s.began}
		if p.trimmed || slices.ContainsFunc(sorted(s.Transactions), func(id string) bool { return s.Transactions[id].optional }) {
			at.high = p.end + int64(len(s.Transactions))
		}
		p.positions[name] = at
		s.unstage(name, p)
	}
	return nil
}

func (s *step) deleteGroup() error {
	name := s.Args[0]
	g := s.Groups[name]
	if g == nil {
		return errors.New("there is no such group")
	}
	s.mayFailIf(!s.isListed(name))
	s.dropGroup(name)
	return refuseIf(g.Protocol != "", "the group has members")
}

func (c *Cluster) dropGroup(name string) {
	delete(c.Groups, name)
	c.eachPartition(func(_ *Topic, p *Partition) {
		delete(p.positions, name)
		c.unstage(name, p)
	})
}

func (s *step) describeGroup() error {
	return noEffectIf(!s.isListed(s.Args[0]))
}

func (s *step) listGroups() error {
	s.prints(slices.DeleteFunc(sorted(s.Groups), func(name string) bool { return !s.isListed(name) })...)
	return nil
}
