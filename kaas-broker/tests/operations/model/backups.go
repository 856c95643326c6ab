package model

import (
	"cmp"
	"errors"
	"strings"
	"time"
)

// NewestBackup names the one that kaas backups create has made last.
const NewestBackup = "restic"

var backupRules = map[string]rule{
	"copy":                (*step).copySnapshot,
	"kaas backups create": (*step).createBackup,
	"kaas backups adopt":  func(s *step) error { s.disowned = false; return nil },
}

// copySnapshot makes a backup of the same name, as any tool can: copy SNAPSHOT
func (s *step) copySnapshot() error {
	snapshot, err := s.directories("snapshot:" + s.Args[0])
	s.Backups[s.Args[0]] = deepCopy(snapshot)
	return err
}

func (s *step) createBackup() error {
	err := refuseIf(s.disowned, "the cluster has not adopted the backups since its restore or repair")
	s.Backups[NewestBackup], s.backedUp = s.snapshot(0), true
	return err
}

// importTopic is: kaas topics restore TOPIC[=NEW] --from=snapshot:NAME|backup:NAME
func (s *step) importTopic() error {
	snapshot, err := s.directories(s.Value("from"))
	if err != nil {
		return err
	}
	name, target, _ := strings.Cut(s.Args[0], "=")
	from := snapshot.content()
	t := from.Topics[name]
	if t == nil || from.Level > s.Level {
		return errors.New("the backup lacks the topic, or has a higher format level")
	}
	lost := s.lostRemotely(snapshot, t)
	for _, r := range lost {
		r.optional = true
	}
	for _, p := range t.Partitions {
		remote := p.localStart > p.start
		if remote && !p.trimmed && !s.Has("remote-storage") {
			return errors.New("records are only in remote storage")
		}
		// The cluster must own its store, which takes a while after a start.
		s.mayFailIf((remote || p.evicted) && (!s.Has("remote-storage") || len(lost) > 0 && !s.Has("allow-gaps") || s.since(s.started) < time.Minute))
		for group := range p.positions {
			if g := s.Groups[group]; s.Has("groups") && g != nil && g.Protocol != "" {
				return errUndefined // it would restore the topic, and then fail
			}
		}
	}
	return s.addCopy(from, t, cmp.Or(target, name), func(*Group) bool { return s.Has("groups") })
}
