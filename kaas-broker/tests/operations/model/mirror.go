package model

import (
	"cmp"
	"errors"
	"maps"
	"regexp"
	"slices"
	"time"
)

// Mirror copies the source, whose topics only grow.
type Mirror struct {
	name, topics  string
	paused, final bool
	promoted      map[string]bool
	followsACLs   bool
	followed      map[ACL]bool
	clones        map[int]bool // by serial
}

const (
	resyncKeep = 7 * 24 * time.Hour
	// discoveryTime is the interval in which a mirror lists the source's topics, and time for the listing.
	discoveryTime = 35 * time.Second
)

var mirrorRules = map[string]rule{
	"kaas mirror create":    (*step).createMirror,
	"kaas mirror alter":     onMirror((*step).alterMirror),
	"kaas mirror rehearse":  onMirror((*step).rehearse),
	"kaas mirror pause":     onMirror(func(s *step) error { s.Mirror.paused = true; return nil }),
	"kaas mirror resume":    onMirror(func(s *step) error { s.Mirror.paused = false; return nil }),
	"kaas mirror promote":   onMirror((*step).promote),
	"kaas mirror resync":    onMirror((*step).resync),
	"kaas mirror delete":    onMirror((*step).deleteMirror),
	"kaas mirror describe":  onMirror(changesNothing),
	"kaas mirror check":     onMirror(func(s *step) error { s.mayFailIf(true); return nil }), // its exit code is a finding
	"kaas mirror push":      (*step).push,
	"kaas mirror list":      changesNothing,
	"kaas mirror copy-acls": func(s *step) error { return unplayableIf(len(s.Model.Source.ACLs) > 0) },
}

func onMirror(r rule) rule {
	return func(s *step) error {
		if s.Mirror == nil || s.Mirror.name != s.Args[0] {
			return errors.New("there is no such mirror")
		}
		return r(s)
	}
}

func (s *step) createMirror() error {
	if s.Mirror != nil {
		return errNoEffect
	}
	s.Mirror = &Mirror{name: s.Args[0], topics: cmp.Or(s.Value("topics"), ".*"), promoted: map[string]bool{}, clones: map[int]bool{}}
	return s.setFollowACLs()
}

func (s *step) alterMirror() error {
	s.Mirror.topics = cmp.Or(s.Value("topics"), s.Mirror.topics)
	return s.setFollowACLs()
}

func (m *Mirror) selects(topic string) bool {
	return !m.final && !m.promoted[topic] && regexp.MustCompile("^("+m.topics+")$").MatchString(topic) && !regexp.MustCompile("^__").MatchString(topic)
}

// follow brings the mirror's topics up to date.
func (m *Model) follow() {
	c := m.Here
	if c.Mirror == nil {
		return
	}
	c.forgetDeletedClones()
	if c.Mirror.paused {
		return
	}
	for _, source := range m.Source.stored() {
		if c.Mirror.selects(source.Name) && c.checkFree(source.Name) == nil {
			m.add(c, source.Name, &Topic{Config: map[string]string{}, follows: true, mirrored: true})
		}
		if t := c.Topics[source.Name]; t != nil && t.follows {
			m.copyFrom(source, t)
		}
	}
}

func (m *Model) copyFrom(source, t *Topic) {
	t.Met["mirror"] = true
	maps.DeleteFunc(t.Config, func(key, _ string) bool { return isMirrored(key) }) // such as those of an adoption
	maps.Copy(t.Config, source.Config)
	m.Here.grow(t, len(source.Partitions))
	for i, original := range source.Partitions {
		p, original := t.Partitions[i], deepCopy(original)
		p.records, p.end, p.marked, p.newest = original.records, original.end, original.marked, original.newest
		for _, r := range p.records {
			r.response = r.response.without(mirrorDifferences)
			if r.closed = false; r.transaction != "" {
				r.transaction = "source " + r.transaction
			}
		}
		for group, at := range original.positions {
			m.Here.group(group)
			at.copied, at.time, at.response = true, m.now, at.response.without(mirrorDifferences)
			p.positions[group] = at
		}
	}
}

func (c *Cluster) following() []*Topic {
	return slices.DeleteFunc(c.stored(), func(t *Topic) bool { return !t.follows || t.deletion != nil })
}

// Follows reports whether a mirror writes a topic.
func (c *Cluster) Follows(name string) bool { return c.Topics[name] != nil && c.Topics[name].follows }

// isBlocked reports whether the mirror cannot create a topic, because its name is taken.
func (m *Model) isBlocked() bool {
	return m.Here.Mirror != nil && slices.ContainsFunc(m.Source.stored(), func(source *Topic) bool {
		t := m.Here.Topics[source.Name]
		return m.Here.Mirror.selects(source.Name) && (t == nil || !t.mirrored)
	})
}

func (s *step) promote() error {
	topics := s.following()
	if !s.Has("all") {
		t := s.Topics[s.Args[1]]
		if t == nil || !t.follows {
			return errNoEffect
		}
		topics = []*Topic{t}
	}
	// A planned promotion would wait for these.
	s.unspecifiedIf(!s.Has("force") && (s.Mirror.paused || len(s.Model.Source.Transactions) > 0 || s.Has("all") && s.isBlocked()))
	s.unspecifiedIf(len(topics) == 0) // the mirror may keep adding topics
	for _, t := range topics {
		s.Mirror.promoted[t.Name] = true
		t.mayPause = t.mayPause || (s.Has("force") && t.setting("retention.ms") != "-1") // if the copy is stale
		s.detach(t)
	}
	s.touch(topics...)
	s.Mirror.final = s.Mirror.final || s.Has("all")
	return nil
}

func (s *step) detach(t *Topic) {
	t.follows = false
	s.abortAll(t)
	for _, p := range t.Partitions {
		for _, at := range p.positions {
			if at.copied {
				at.time = s.began
			}
		}
	}
}

func (s *step) resync() error {
	t := s.Topics[s.Args[1]]
	if t == nil || s.Model.Source.Topics[t.Name] == nil {
		return errNoEffect
	}
	s.unspecifiedIf(s.Mirror.paused || !s.Mirror.selects(t.Name))
	s.mayFailIf(!t.mirrored && s.began.Sub(s.Model.Source.Topics[t.Name].created) < discoveryTime)
	s.touch(t)
	s.remove(s.Cluster, t, resyncKeep)
	config := maps.Clone(t.Config)
	maps.DeleteFunc(config, func(key, _ string) bool { return isMirrored(key) })
	s.add(s.Cluster, t.Name, &Topic{Config: config, follows: true, mirrored: true})
	return nil
}

func (s *step) deleteMirror() error {
	if len(s.clones()) > 0 {
		return errors.New("a rehearsal still has clones")
	}
	s.Mirror = nil
	for _, t := range s.stored() {
		if t.follows && t.deletion == nil {
			return errors.New("topics still follow the mirror")
		}
		t.mirrored = t.follows
	}
	return nil
}

// push changes only its target, which the test compares with the cluster.
func (s *step) push() error {
	for _, t := range s.Topics {
		s.mayFailIf(t.orphaned)
	}
	return cmp.Or(
		noEffectIf(len(s.Topics) == 0 || len(s.Transactions) > 0), // it waits for open transactions
		refuseIf(len(s.following()) > 0, "topics still follow the mirror"),
	)
}
