package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

var clusterRules = map[string]rule{
	"wait":                       (*step).touchAll,
	"days":                       (*step).restartAll,
	"stop":                       (*step).restartAll,
	"restart":                    (*step).restart,
	"reassign":                   (*step).reassign,
	"replicate":                  (*step).replicate,
	"damage":                     (*step).damage,
	"kaas brokers drain":         func(s *step) error { return s.drainBroker(true) },
	"kaas brokers undrain":       func(s *step) error { return s.drainBroker(false) },
	"kaas brokers unregister":    (*step).unregister,
	"kaas clients list":          changesNothing,
	"kaas brokers list":          changesNothing,
	"kaas volumes move":          (*step).move,
	"kaas volumes drain":         (*step).drainVolume,
	"kaas volumes list":          func(s *step) error { s.prints(s.Volumes...); return nil },
	"kaas format-level set":      (*step).setLevel,
	"kaas format-level describe": func(s *step) error { s.prints(fmt.Sprint("Format level: ", formatLevel)); return nil },
	"kaas status":                func(s *step) error { s.mayFailIf(s.Mirror != nil || s.hasOldTransaction(s.Cluster)); return nil },
	"kaas doctor":                changesNothing,
	"kaas repair-partition":      func(s *step) error { _, _, err := s.partition(s.Args[0], s.Number(1)); return err },
	"kaas repair-volumes":        offline((*step).repairVolumes),
	"kaas rotate-keys":           offline(changesNothing),
	"kaas free-space":            (*step).freeSpace,
}

// offline is for commands that refuse to run beside a broker.
func offline(r rule) rule {
	return func(s *step) error {
		return cmp.Or(refuseIf(s.Actor != Offline, "brokers are running"), s.restartAll(), r(s))
	}
}

func (s *step) touchAll() error {
	s.touch(s.stored()...)
	return nil
}

func (s *step) restartAll() error {
	clear(s.drained)
	return s.touchAll()
}

// restart is: restart NODE stop|kill|power-off
func (s *step) restart() error {
	delete(s.drained, s.Number(0))
	return cmp.Or(unplayableIf(s.Number(0) > s.Brokers), s.touchAll())
}

// reassign is: reassign TOPIC PARTITION NODE
func (s *step) reassign() error {
	_, p, err := s.partition(s.Args[0], s.Number(1))
	if err != nil {
		return err
	}
	p.leader = s.Number(2)
	return cmp.Or(refuseIf(p.leader > s.Brokers, "there is no such broker"), noEffectIf(s.drained[p.leader]))
}

// replicate assigns each partition to a number of brokers: replicate TOPIC COUNT
func (s *step) replicate() error {
	t, err := s.topic(s.Args[0])
	if err != nil {
		return err
	}
	shown := s.Number(1)
	if minimum := number(t.Config["min.insync.replicas"]); shown < minimum { // see differences.md
		shown = min(minimum+1, s.Brokers)
	}
	for _, p := range t.Partitions {
		p.wantReplicas = shown
	}
	return cmp.Or(refuseIf(s.Number(1) > s.Brokers, "there are too few brokers"), noEffectIf(len(s.drained) > 0))
}

func (s *step) drainBroker(drain bool) error {
	node := s.Number(0)
	if delete(s.drained, node); drain {
		s.drained[node] = true
	}
	return cmp.Or(refuseIf(node > s.Brokers || len(s.drained) == s.Brokers, "there is no such broker, or no other"), s.touchAll())
}

// unregister is played while that broker is stopped.
func (s *step) unregister() error {
	delete(s.drained, s.Number(0))
	return unplayableIf(s.Number(0) > s.Brokers || s.Brokers == 1)
}

func (s *step) move() error {
	name, index, single := strings.Cut(s.Args[0], ":")
	t, chosen, err := s.partition(name, number(index))
	if err != nil || !slices.Contains(s.Volumes, s.Args[1]) {
		return cmp.Or(err, errors.New("there is no such volume"))
	}
	for _, p := range t.Partitions {
		if !single || p == chosen {
			p.volumes = []string{s.Args[1]}
		}
	}
	return nil
}

func (s *step) drainVolume() error {
	from, to := s.Args[0], s.Value("to")
	s.eachPartition(func(t *Topic, p *Partition) {
		switch {
		case !slices.Contains(p.volumes, from):
		case t.deletion != nil: // it has no leader that could move it
			s.leavesOut(t.Name)
			s.unspecifiedIf(t.deletion.optional)
		default:
			p.volumes = []string{to}
			s.touch(t)
		}
	})
	return noEffectIf(len(s.Volumes) == 1 || from == to)
}

const formatLevel = 5

func (s *step) setLevel() error {
	return cmp.Or(refuseIf(s.Number(0) != formatLevel, "the level is fixed"), s.needs("cluster", "", "alter"), s.touchAll())
}

// isPlain reports whether the volumes hold only live topics. For others, the outcome of a repair
// depends on what it finds.
func (s *step) isPlain() bool {
	return !s.everTiered && s.Mirror == nil && len(s.Deleted)+len(s.garbage)+len(s.following()) == 0
}

// repairVolumes is played after the files that its flag replaces have been removed.
func (s *step) repairVolumes() error {
	if s.Has("lost-volume") {
		if len(s.Volumes) == 1 {
			return errUnplayable
		}
		s.unspecifiedIf(!s.isPlain() || len(s.Snapshots) > 0)
		s.eachPartition(func(t *Topic, p *Partition) {
			if p.volumes[0] == s.Value("lost-volume") {
				*p, t.mayPause = Partition{positions: p.positions, volumes: s.Volumes}, true
			}
		})
	}
	if s.repair(s.Cluster); !s.Has("rebuild-assignment") && !s.Has("rebuild-cluster-dir") {
		return nil
	}
	s.unspecifiedIf(!s.isPlain())
	for _, t := range s.Topics {
		t.Config[cleanupPaused] = "true"
	}
	if s.Has("rebuild-cluster-dir") {
		for name := range s.Groups {
			s.dropGroup(name)
		}
		clear(s.ACLs)
		clear(s.Passwords)
		clear(s.Settings)
		s.unspecifiedIf(len(s.Snapshots) > 0)
	}
	return nil
}

// freeSpace takes a topic as NAME, or a soft-deleted one as NAME@INDEX.
func (s *step) freeSpace() error {
	if name := s.Value("delete-snapshot"); name != "" {
		_, err := s.directories("snapshot:" + name)
		delete(s.Snapshots, name)
		return err
	}
	name, index, deleted := strings.Cut(s.Value("delete-topic"), "@")
	t, namesakes := s.Topics[name], s.Namesakes(name)
	switch {
	case deleted && number(index) < len(namesakes), !deleted && t == nil && len(namesakes) == 1:
		t = namesakes[number(index)]
		s.mayFailIf(t.deletion.optional)
		s.purge(t)
	case deleted || t == nil || len(namesakes) > 0:
		return refuseChoice(namesakes)
	default:
		s.remove(s.Cluster, t, 0)
	}
	return refuseIf(t.is(tiered) && !s.Has("force"), "the topic is tiered")
}
