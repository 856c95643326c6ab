package model

import (
	"cmp"
	"time"
)

// Streams groups have one subtopology, which reads a topic. They share the name of their changelog,
// which other lines treat like any topic.
const (
	Streams   = "streams" // the protocol, and the type of its groups
	Changelog = "store-changelog"
	Standbys  = "streams.num.standby.replicas"
)

// StreamsView is a streams group with members.
type StreamsView struct {
	State                    string
	Members, Active, Standby int
	// Assignment has the epoch and the tasks of each member. The model learns it after a rebalance.
	Assignment string
}

// streams runs a group until it has exactly some members: streams GROUP TOPIC MEMBER...
//
// The first letter of a member is its process.
func (s *step) streams() error {
	name, source, members := s.Args[0], s.Args[1], s.Args[2:]
	g := s.Groups[name]
	if source == Changelog || g != nil && g.Protocol == Streams && g.Topic != source {
		return errUnplayable
	}
	if g == nil || g.Protocol != Streams {
		var err error
		if g, err = s.groupFor(name, Streams); err != nil {
			return err
		}
	}
	g.Protocol, g.Topic, g.streams, g.rebalanced = Streams, source, StreamsView{State: notReady, Members: len(members)}, s.now
	if t := s.Topics[source]; t != nil {
		if s.Topics[Changelog] == nil {
			s.grow(s.add(s.Cluster, Changelog, &Topic{Config: map[string]string{"cleanup.policy": "compact"}}), len(t.Partitions))
		}
		s.touch(t, s.Topics[Changelog])
		if tasks := len(t.Partitions); tasks == len(s.Topics[Changelog].Partitions) {
			processes := map[byte]bool{}
			for _, member := range members {
				processes[member[0]] = true
			}
			g.streams.State, g.streams.Active = "Stable", tasks
			g.streams.Standby = tasks * min(number(s.Settings["group "+name][Standbys]), len(processes)-1)
		}
	}
	return nil
}

// groupFor finds or creates the group that a first member joins. As in Kafka, an empty group
// changes between the consumer and the Streams protocol only by way of the classic one.
func (s *step) groupFor(name, protocol string) (*Group, error) {
	g, err := s.groupOfType(name, protocol == "share")
	if err != nil {
		return nil, err
	}
	if g.lastType == Streams && protocol == "consumer" || g.lastType == "consumer" && protocol == Streams {
		s.mayFailIf(true)
		err = refuseIf(s.isListed(name), "the group is of the type %s", g.lastType)
	}
	return g, err
}

// checkStreams requires that only heartbeats move tasks: no failover, restart or restore does.
func (c *checker) checkStreams(name string, g *Group, seen *GroupView) {
	g.lastType = seen.Type
	if g.Protocol == Streams {
		g.streams.Assignment = cmp.Or(g.streams.Assignment, seen.Streams.Assignment)
		c.expect("tasks of "+name, seen.Streams, g.streams)
	}
}

const notReady, notReadyProblem = "NotReady", "StreamsGroupNotReady"

// checkNotReady reports whether the problem may be listed, and requires it after its delay.
func (c *checker) checkNotReady() (allowed bool) {
	for _, g := range c.Groups {
		if g.Protocol != Streams || g.streams.State != notReady {
			continue
		}
		if allowed = true; c.since(g.rebalanced, c.started) > time.Minute+Grace && c.view.Problems[notReadyProblem] == "" {
			c.reportf(RuleProblems, "problem "+notReadyProblem, "nothing says that a streams group has no tasks")
		}
	}
	return allowed
}
