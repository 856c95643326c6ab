package model

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// SourceUser is the only principal that has ACLs on the source. No step gives it any here.
const SourceUser = "cat"

// longestName is that of a topic. The model also keeps to it for the groups of a rehearsal.
const longestName = 249

func (s *step) setFollowACLs() error {
	if !s.Has("follow-acls") {
		return nil
	}
	s.Mirror.followsACLs = s.Value("follow-acls") != "false"
	for acl := range s.ACLs { // no client can see when a mirror has adopted those of an earlier one
		if acl.User == SourceUser && !s.Mirror.followed[acl] {
			return errUnplayable
		}
	}
	return refuseIf(s.Mirror.followsACLs && !s.Mirror.final && !s.Authorizer, "there is no authorizer")
}

// followACLs applies the changes of the source's ACLs, unless it has none.
func (m *Model) followACLs() {
	mirror := m.Here.Mirror
	if mirror == nil || !mirror.followsACLs || mirror.paused || mirror.final || len(m.Source.ACLs) == 0 {
		return
	}
	maps.DeleteFunc(m.Here.ACLs, func(acl ACL, _ bool) bool { return mirror.followed[acl] })
	maps.Copy(m.Here.ACLs, m.Source.ACLs)
	mirror.followed = maps.Clone(m.Source.ACLs)
}

// clones are the topics that a rehearsal has made. One that is deleted never counts again.
func (c *Cluster) clones() (topics []*Topic) {
	for _, name := range sorted(c.Topics) {
		if t := c.Topics[name]; c.Mirror != nil && c.Mirror.clones[t.Serial] {
			topics = append(topics, t)
		}
	}
	return topics
}

func (c *Cluster) forgetDeletedClones() {
	for _, t := range c.Deleted {
		delete(c.Mirror.clones, t.Serial)
	}
}

// rehearse knows rehearsals that begin with a free prefix, and are complete.
func (s *step) rehearse() error {
	prefix := s.Value("prefix")
	if s.Has("remove") {
		return s.removeRehearsal(prefix)
	}
	hasPrefix := func(name string) bool { return strings.HasPrefix(name, prefix) }
	if s.isBlocked() || slices.ContainsFunc(slices.Concat(sorted(s.Topics), sorted(s.Groups)), hasPrefix) {
		return errUnplayable
	}
	from := deepCopy(s.Cluster)
	from.renameGroups(prefix)
	s.Flags = append(slices.Clone(s.Flags), "groups")
	for _, name := range sorted(from.Topics) {
		t := from.Topics[name]
		if !t.mirrored {
			continue
		}
		t.follows = false
		tooLong := slices.ContainsFunc(sorted(from.Groups), func(g string) bool { return len(g) > longestName && t.hasPosition(g) })
		if tooLong || len(prefix+name) > longestName || s.everTiered || s.addCopy(from, t, prefix+name) != nil {
			return errUnplayable
		}
		s.Mirror.clones[t.Serial] = true
		s.prints(t.Name)
	}
	return refuseIf(len(s.clones()) == 0, "the mirror has no topics")
}

func (c *Cluster) renameGroups(prefix string) {
	c.Groups = withPrefix(prefix, c.Groups)
	c.eachPartition(func(_ *Topic, p *Partition) {
		p.positions = withPrefix(prefix, p.positions)
		for _, at := range p.positions {
			at.copied = false
		}
	})
}

func withPrefix[V any](prefix string, named map[string]V) map[string]V {
	renamed := map[string]V{}
	for name, value := range named {
		renamed[prefix+name] = value
	}
	return renamed
}

func (s *step) removeRehearsal(prefix string) (refusal error) {
	clones := s.clones()
	for _, name := range sorted(s.Groups) {
		var inClones, inOthers bool
		for _, t := range s.Topics {
			inClones = inClones || t.hasPosition(name) && slices.Contains(clones, t)
			inOthers = inOthers || t.hasPosition(name) && !slices.Contains(clones, t)
		}
		if !strings.HasPrefix(name, prefix) || !inClones {
			continue
		}
		refusal = cmp.Or(refusal, unplayableIf(inOthers || !s.isListed(name) || s.Groups[name].Protocol != ""))
		s.dropGroup(name)
	}
	for _, t := range clones {
		s.touch(t)
		s.remove(s.Cluster, t, s.SoftDeletion)
	}
	return refusal
}
