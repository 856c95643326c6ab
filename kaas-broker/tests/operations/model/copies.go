package model

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

var copyRules = map[string]rule{
	"kaas snapshots create":  (*step).createSnapshot,
	"kaas snapshots delete":  (*step).deleteSnapshot,
	"kaas snapshots list":    (*step).listSnapshots,
	"kaas snapshots verify":  func(s *step) error { _, err := s.directories(s.Args[0]); return err },
	"kaas snapshots restore": (*step).restoreCluster,
	"kaas topics clone":      (*step).clone,
}

func (s *step) createSnapshot() error {
	name := s.Args[0]
	if old := s.Snapshots[name]; old != nil && !s.Has("replace") {
		if err := s.refuseUnlessGone(old.expiry, "the snapshot exists"); err != nil {
			return err
		}
	}
	s.Snapshots[name] = s.snapshot(Duration(cmp.Or(s.Value("keep"), "24h")))
	return s.needs("cluster", "", "alter", "describe")
}

func (s *step) snapshot(keep time.Duration) *Snapshot {
	frozen := *s.Cluster
	frozen.Snapshots, frozen.Deleted = nil, nil
	content := deepCopy(&frozen)
	return &Snapshot{content: func() *Cluster { return deepCopy(content) }, restores: s.restores, taken: s.began, keep: keep}
}

func (s *step) deleteSnapshot() error {
	snapshot := s.Snapshots[s.Args[0]]
	s.mayFailIf(snapshot != nil && snapshot.optional && !s.Has("if-exists"))
	delete(s.Snapshots, s.Args[0])
	return cmp.Or(s.needs("cluster", "", "alter", "describe"), refuseIf(snapshot == nil && !s.Has("if-exists"), "there is no such snapshot"))
}

func (s *step) listSnapshots() error {
	s.prints(slices.DeleteFunc(sorted(s.Snapshots), func(name string) bool { return s.Snapshots[name].optional })...)
	return nil
}

// directories finds what a script names as snapshot:NAME or backup:NAME.
func (s *step) directories(text string) (*Snapshot, error) {
	kind, name, _ := strings.Cut(text, ":")
	if kind == "backup" {
		return s.Backups[name], undefinedIf(s.Backups[name] == nil)
	}
	return s.Snapshots[name], undefinedIf(s.Snapshots[name] == nil || s.Snapshots[name].optional)
}

func (s *step) clone() error {
	name, target, from := s.Args[0], s.Args[1], deepCopy(s.Cluster)
	err := cmp.Or(undefinedIf(s.Has("groups") && s.Actor != Admin), s.needs("topic", name, "read"), s.needs("topic", target, "create", "write"))
	if s.Has("snapshot") {
		snapshot := s.Snapshots[s.Value("snapshot")]
		if snapshot == nil {
			return errors.New("there is no such snapshot")
		}
		s.mayFailIf(snapshot.optional)
		from, err = snapshot.content(), cmp.Or(err, s.needs("cluster", "", "alter"))
	}
	t := from.Topics[name]
	if err = cmp.Or(err, refuseIf(t == nil, "there is no such source")); err != nil {
		return err
	}
	for _, p := range t.Partitions {
		s.mayFailIf(p.evicted || p.localStart > p.start) // a trim of remote records may be pending
		if p.localStart > p.start && !p.trimmed {
			return errors.New("records are only in remote storage")
		}
	}
	return s.addCopy(from, t, target, func(g *Group) bool { return s.Has("groups") && !g.Share })
}

// addCopy adds a topic of another cluster, or of another time, with the offsets of some groups.
func (s *step) addCopy(from *Cluster, t *Topic, name string, copied func(*Group) bool) error {
	if err := cmp.Or(s.checkFree(name), t.checkWritable(), s.validate(t)); err != nil {
		return err
	}
	s.abortAll(t)
	t.Config[cleanupPaused], t.mirrored = "true", false
	for _, p := range t.Partitions {
		maps.DeleteFunc(p.positions, func(group string, _ *position) bool { return !copied(from.Groups[group]) })
		for group, at := range p.positions {
			if here := s.Groups[group]; s.hasStaged(group) || here != nil && here.Share != from.Groups[group].Share {
				return errUndefined
			} else if here != nil && here.Protocol != "" {
				delete(p.positions, group)
				continue
			}
			s.group(group).Share, at.time = from.Groups[group].Share, s.began
		}
	}
	s.touch(s.add(s.Cluster, name, t))
	return nil
}

func (s *step) restoreCluster() error {
	snapshot, err := s.directories(s.Args[0])
	if err != nil {
		return err
	}
	if s.Actor != Offline {
		return errors.New("the directories are not empty")
	}
	if s.Has("cluster-dir-only") {
		return s.restoreClusterDir(snapshot)
	}
	restored := snapshot.content()
	restored.Snapshots, restored.garbage = s.Snapshots, map[string]*expiry{}
	if strings.HasPrefix(s.Args[0], "backup:") { // the volumes are lost
		restored.Snapshots = map[string]*Snapshot{}
	}
	for _, t := range restored.Topics {
		t.Config[cleanupPaused] = "true"
		lost, live := s.lostRemotely(snapshot, t), s.withSerial(t.Serial)
		for _, r := range lost {
			r.optional = true
		}
		if live != nil && live.is(tiered) {
			t.uploadedPartitions = len(live.Partitions)
		}
		// Objects whose deletion has only begun look like a loss, and the restore then requires a step.
		if len(lost) > 0 && live != nil && !live.is(tiered) && live.is(deleteOnDisable) {
			return errUndefined
		}
		s.touch(t)
	}
	restored.postponeExpiry(s.began.Sub(snapshot.taken))
	s.Here = restored
	s.restores, s.distrusted = s.restores+1, false
	return s.repair(restored)
}

// restoreClusterDir keeps the topics and their records, and takes everything else from a snapshot.
func (s *step) restoreClusterDir(snapshot *Snapshot) error {
	old := snapshot.content()
	old.postponeExpiry(s.began.Sub(snapshot.taken))
	for _, was := range old.Topics {
		if t := s.Topics[was.Name]; t == nil || t.Serial != was.Serial || !maps.Equal(t.Config, was.Config) {
			return errUndefined
		}
	}
	if !s.isPlain() || old.Mirror != nil || old.Level != s.Level || snapshot.restores != s.restores {
		return errUndefined
	}
	s.Groups, s.ACLs, s.Passwords, s.Settings = old.Groups, old.ACLs, old.Passwords, old.Settings
	for _, t := range s.Topics {
		t.mayPause = true
		for i, p := range t.Partitions {
			if clear(p.positions); old.Topics[t.Name] != nil && i < len(old.Topics[t.Name].Partitions) {
				p.positions = old.Topics[t.Name].Partitions[i].positions
			}
		}
	}
	return cmp.Or(undefinedIf(len(old.Transactions) > 0), s.repair(s.Cluster))
}

// lostRemotely returns the records of a snapshot's topic that the remote store may have deleted since.
func (s *step) lostRemotely(snapshot *Snapshot, t *Topic) (lost []*record) {
	live := s.withSerial(t.Serial)
	spared := s.since(snapshot.taken) < s.RemoteDelay && snapshot.restores == s.restores && (live == nil || live.is(tiered))
	for i, p := range t.Partitions {
		if !t.is(tiered) || spared {
			break
		}
		p.trimmed = true
		lost = append(lost, slices.DeleteFunc(slices.Clone(p.records), func(r *record) bool {
			return snapshot.restores == s.restores && live != nil && live.is(tiered) && i < len(live.Partitions) &&
				slices.ContainsFunc(live.Partitions[i].records, func(kept *record) bool { return kept.Record == r.Record && !kept.optional })
		})...)
	}
	return lost
}

// repair is what kaas repair-volumes does to a sound cluster, and the last step of a restore.
func (s *step) repair(c *Cluster) error {
	s.disowned = s.backedUp
	for _, id := range sorted(c.Transactions) {
		s.settle(c, id, false)
	}
	c.eachPartition(func(t *Topic, p *Partition) {
		for _, at := range p.positions {
			at.low = min(at.low, p.end)
		}
		t.adopted = s.everTiered
		t.mayPause = t.mayPause || t.deletion == nil && t.setting("retention.ms") != "-1" // after a long stop
		s.touch(t)
	})
	return undefinedIf(s.everTiered && c.Level < highestLevel) // the store cannot be adopted
}

func (t *Topic) label(partition int) string { return fmt.Sprintf("%s/%d", t.Name, partition) }
