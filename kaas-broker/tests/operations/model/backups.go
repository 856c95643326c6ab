package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// newestBackup names the one that kaas backups create has made last.
	newestBackup = "restic"
	// protectedAge is how long pruning spares every backup, unless the user sets another time.
	protectedAge = "48h"
)

// BackupName names a backup of kaas backups create by its number, which counts from 1.
func BackupName(number int) string { return fmt.Sprint(newestBackup, "-", number) }

// ResolveBackup replaces the name of the newest backup with its BackupName.
func (m *Model) ResolveBackup(name string) string {
	if name == newestBackup {
		return BackupName(m.saved)
	}
	return name
}

var backupRules = map[string]rule{
	"copy":                (*step).copySnapshot,
	"kaas backups create": (*step).createBackup,
	"kaas backups adopt":  (*step).adoptBackups,
}

// copySnapshot makes a backup of the same name, as any tool can: copy SNAPSHOT
func (s *step) copySnapshot() error {
	snapshot, err := s.directories("snapshot:" + s.Args[0])
	s.Backups[s.Args[0]] = deepCopy(snapshot)
	return unplayableIf(err != nil || snapshot.optional)
}

func (s *step) createBackup() error {
	err := refuseIf(s.disowned, "the cluster has not adopted the backups since its restore or repair")
	for n := 1; n <= s.saved && (s.Has("keep-daily") || s.Has("keep-within")); n++ {
		if b := s.Backups[BackupName(n)]; b != nil {
			b.optional = s.since(b.taken) >= Duration(cmp.Or(s.Value("keep-within"), protectedAge))
		}
	}
	s.saved++
	s.Backups[BackupName(s.saved)], s.backedUp = s.snapshot(0), true
	return err
}

// adoptBackups must refuse an empty cluster, and accept one that has records of the newest backup's
// topics.
func (s *step) adoptBackups() error {
	checked := s.disowned && !s.Has("force")
	if s.disowned = false; !checked {
		return nil
	}
	var hasRecords, related bool
	s.Backups[BackupName(s.saved)].content().eachPartition(func(t *Topic, p *Partition) {
		if live := s.Topics[t.Name]; !t.is(tiered) && slices.ContainsFunc(p.records, func(r *record) bool { return !r.optional }) {
			hasRecords, related = true, related || live != nil && live.Serial == t.Serial && !live.isEmpty()
		}
	})
	s.mayFailIf(!related)
	empty := !slices.ContainsFunc(s.stored(), func(t *Topic) bool { return !t.isEmpty() })
	return refuseIf(hasRecords && empty, "the backups of an empty cluster would replace those with records")
}

func (c *checker) checkBackups() {
	for n := range c.saved {
		if name := BackupName(n + 1); c.Backups[name] != nil && c.isGone("backup "+name, &c.Backups[name].expiry, c.view.Backups[name]) {
			delete(c.Backups, name)
		}
	}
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
	if t == nil {
		return errors.New("the backup lacks the topic")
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
	}
	return s.addCopy(from, t, cmp.Or(target, name))
}
