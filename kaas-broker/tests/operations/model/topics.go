package model

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"
)

var topicRules = map[string]rule{
	"kaas topics create":         (*step).createTopic,
	"kaas topics alter":          (*step).alterTopic,
	"kaas topics delete":         (*step).deleteTopic,
	"kaas topics delete-records": (*step).deleteRecords,
	"kaas topics restore":        (*step).restoreTopic,
	"kaas topics list":           (*step).listTopics,
	"kaas topics describe":       func(s *step) error { _, err := s.topic(s.Args[0]); return err },
	"kaas config set":            func(s *step) error { return s.configure(s.Args, nil) },
	"kaas config unset":          func(s *step) error { return s.configure(nil, s.Args) },
	"kaas config describe":       (*step).describeConfig,
	"kaas apply":                 (*step).apply,
	"create":                     (*step).createTopic,
	"replace-config":             (*step).replaceConfig,
}

func (c *Cluster) checkFree(name string) error {
	for other := range c.Topics {
		if strings.ReplaceAll(other, ".", "_") == strings.ReplaceAll(name, ".", "_") {
			return errors.New("the name is taken, or collides with another")
		}
	}
	return nil
}

func (t *Topic) checkWritable() error { return refuseIf(t.follows, "%s follows a mirror", t.Name) }

// isEmpty reports whether the topic has never had a record.
func (t *Topic) isEmpty() bool {
	return !slices.ContainsFunc(t.Partitions, func(p *Partition) bool { return p.end > 0 })
}

// add gives a topic a new identity and a name.
func (m *Model) add(c *Cluster, name string, t *Topic) *Topic {
	m.serial++
	t.Serial, t.Name, t.ID, t.created = m.serial, name, "", m.began
	if t.Met == nil {
		t.Met = map[string]bool{}
	}
	c.Topics[name] = t
	return t
}

func (c *Cluster) grow(t *Topic, partitions int) {
	for len(t.Partitions) < partitions {
		t.Partitions = append(t.Partitions, &Partition{positions: map[string]*position{}, volumes: c.volumesFor(t)})
	}
}

func (s *step) createTopic() error {
	name := s.Args[0]
	if s.Topics[name] != nil && s.Has("if-not-exists") {
		return s.needs("topic", name, "create")
	}
	t := &Topic{Config: edited(nil, s.Values("config"), nil)}
	if err := cmp.Or(s.needs("topic", name, "create"), s.checkFree(name), s.validate(t)); err != nil {
		return err
	}
	s.grow(s.add(s.Cluster, name, t), max(number(s.Value("partitions")), 1))
	s.touch(t)
	return nil
}

// autoCreate finds a topic for a client that lets the brokers create it.
func (s *step) autoCreate(name string) (*Topic, error) {
	if s.AutoCreate && s.checkFree(name) == nil {
		s.grow(s.add(s.Cluster, name, &Topic{Config: map[string]string{}}), 1)
	}
	return s.topic(name)
}

func (s *step) alterTopic() error {
	t, err := s.topic(s.Args[0])
	if err != nil {
		return err
	}
	return s.alter(t, number(s.Value("partitions")), edited(t.Config, s.Values("config"), s.Values("delete-config")))
}

// likeFirst stands for as many replicas as partition 0 has after the line.
const likeFirst = -1

func (s *step) alter(t *Topic, partitions int, config map[string]string) error {
	if partitions != 0 && partitions != len(t.Partitions) {
		if err := cmp.Or(refuseIf(partitions < len(t.Partitions), "a topic cannot shrink"), t.checkWritable()); err != nil {
			return err
		}
	}
	replicas := t.Partitions[0].replicas
	if t.Config["min.insync.replicas"] != config["min.insync.replicas"] {
		replicas = likeFirst // that setting changes the replicas of the present partitions too
	}
	err := s.reconfigure(t, config)
	count := len(t.Partitions)
	s.grow(t, partitions)
	for _, p := range t.Partitions[count:] {
		p.wantReplicas = replicas
	}
	return err
}

// apply declares a topic: kaas apply TOPIC PARTITIONS KEY=VALUE...
func (s *step) apply() error {
	config := edited(nil, s.Args[2:], nil)
	if t := s.Topics[s.Args[0]]; t != nil {
		s.touch(t)
		if _, declared := config[cleanupPaused]; !declared && t.Config[cleanupPaused] == "true" {
			config[cleanupPaused] = "true" // or retention would delete restored records
		}
		t.keepRetention(config)
		return s.alter(t, s.Number(1), config)
	}
	t := &Topic{Config: config}
	if err := cmp.Or(s.checkFree(s.Args[0]), s.validate(t)); err != nil {
		return err
	}
	s.grow(s.add(s.Cluster, s.Args[0], t), s.Number(1))
	return nil
}

// keepRetention adds to a manifest the settings that it omits, and whose defaults would delete records
// sooner. The brokers of a script have no default limit on age or size.
func (t *Topic) keepRetention(config map[string]string) {
	for key, keepsLonger := range map[string]bool{
		"cleanup.policy":        t.Config["cleanup.policy"] == "compact",
		"min.compaction.lag.ms": t.Config["min.compaction.lag.ms"] != "",
		tiered:                  t.is(tiered) && config[deleteOnDisable] == "true",
	} {
		if _, declared := config[key]; keepsLonger && !declared {
			config[key] = t.Config[key]
		}
	}
}

// replaceConfig is the request AlterConfigs: replace-config TOPIC KEY=VALUE...
func (s *step) replaceConfig() error {
	t, err := s.topic(s.Args[0])
	if err != nil {
		return err
	}
	return s.reconfigure(t, edited(nil, s.Args[1:], nil))
}

func (s *step) deleteTopic() error {
	if s.Topics[s.Args[0]] == nil && s.Has("if-exists") {
		return noEffectIf(s.Actor != Admin)
	}
	t, err := s.topic(s.Args[0], "delete")
	if err == nil {
		s.remove(s.Cluster, t, s.SoftDeletion)
	}
	return err
}

func (m *Model) remove(c *Cluster, t *Topic, keep time.Duration) {
	delete(c.Topics, t.Name)
	if keep > 0 {
		t.deletion = &deletion{at: m.now, uptime: m.uptime - m.since(m.began), keep: keep}
		c.Deleted = append(c.Deleted, t)
	}
}

// Namesakes returns the soft-deleted topics of a name. A script names their ids as @0, @1 and so on.
func (c *Cluster) Namesakes(name string) []*Topic {
	return slices.DeleteFunc(slices.Clone(c.Deleted), func(t *Topic) bool { return t.Name != name })
}

// refuseChoice is for a name that fits no topic or several. If one is expiring, another may be
// chosen.
func refuseChoice(candidates []*Topic) error {
	expiring := slices.ContainsFunc(candidates, func(t *Topic) bool { return t.deletion.optional })
	return cmp.Or(unplayableIf(expiring), errors.New("there is not exactly one topic of that name"))
}

func (c *Cluster) purge(t *Topic) {
	c.Deleted = slices.DeleteFunc(c.Deleted, func(other *Topic) bool { return other == t })
}

func (s *step) restoreTopic() error {
	if s.Has("from") {
		return s.importTopic()
	}
	candidates := s.Namesakes(s.Args[0])
	if s.Has("id") {
		i := number(s.Value("id")[1:])
		if i >= len(candidates) {
			return errors.New("no topic has that id")
		}
		candidates = candidates[i : i+1]
	}
	if len(candidates) != 1 {
		return refuseChoice(candidates)
	}
	t, replaces := candidates[0], s.Topics[s.Args[0]] != nil
	if err := s.makeRoom(t, t.Name); err != nil {
		return err
	}
	s.mayFailIf(t.deletion.optional)
	s.purge(t)
	s.Topics[t.Name], t.deletion = t, nil
	t.Config[cleanupPaused] = "true"
	if t.follows && s.Mirror == nil { // the deletion of its mirror has promoted it
		t.mirrored, t.orphaned = false, true
		s.detach(t)
	}
	s.noteReturn(t, replaces)
	return nil
}

func (s *step) deleteRecords() error {
	t, err := s.topic(s.Args[0], "delete")
	if err != nil {
		return err
	}
	chosen, toEnd := t.Partitions, s.Value("before") == "end"
	if s.Has("partition") {
		_, p, err := s.partition(t.Name, number(s.Value("partition")))
		if err != nil {
			return err
		}
		chosen = []*Partition{p}
	}
	for _, p := range chosen {
		before := int64(number(s.Value("before")))
		if toEnd {
			before = p.end
		}
		if before > p.end {
			return errors.New("the offset is beyond the end")
		}
		p.trim(before)
	}
	return cmp.Or(t.checkWritable(), refuseIf(!toEnd && len(chosen) > 1, "an offset needs a partition"),
		refuseIf(!strings.Contains(t.setting("cleanup.policy"), "delete"), "the cleanup policy lacks delete"))
}

func (p *Partition) trim(start int64) {
	p.start = max(p.start, start)
	p.records = slices.DeleteFunc(p.records, func(r *record) bool { return r.Offset < p.start })
}

func (s *step) listTopics() error {
	for _, t := range s.stored() {
		if d := t.deletion; s.Has("deleted") == (d != nil) && (d == nil || !d.optional) {
			s.prints(t.Name)
		}
	}
	return nil
}

func (s *step) describeConfig() error {
	t, err := s.topic(s.Value("topic"))
	if err == nil {
		s.prints(sorted(t.Config)...)
	}
	return err
}
