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
		backup := s.Backups[s.ResolveBackup(name)]
		return backup, refuseIf(backup == nil, "there is no such backup")
	}
	snapshot := s.Snapshots[name]
	s.mayFailIf(snapshot != nil && snapshot.optional)
	return snapshot, refuseIf(snapshot == nil, "there is no such snapshot")
}

func (s *step) clone() error {
	name, target, from := s.Args[0], s.Args[1], deepCopy(s.Cluster)
	err := cmp.Or(s.needs("topic", name, "read"), s.needs("topic", target, "create", "write"))
	if s.Has("groups") { // as for any commit of offsets
		err = cmp.Or(err, s.needs("topic", target, "read"))
	}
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
	return s.addCopy(from, t, target)
}

// addCopy adds a topic of another cluster, or of another time.
func (s *step) addCopy(from *Cluster, t *Topic, name string) error {
	if err := cmp.Or(s.makeRoom(t, name), t.checkWritable(), s.validate(t)); err != nil {
		return err
	}
	s.abortAll(t)
	t.Config[cleanupPaused], t.mirrored = "true", false
	for _, group := range sorted(from.Groups) {
		copied := s.Has("groups") && s.copyGroup(t, group, from.Groups[group].Share)
		for _, p := range t.Partitions {
			if at := p.positions[group]; at != nil && copied {
				at.time = s.began
			} else {
				delete(p.positions, group)
			}
		}
	}
	s.noteReturn(s.add(s.Cluster, name, t), true)
	return nil
}

// copyGroup reports whether a copy gets a group's positions. Members are no obstacle.
func (s *step) copyGroup(t *Topic, name string, share bool) bool {
	if !t.hasPosition(name) {
		return false
	}
	switch here := s.Groups[name]; {
	case s.needs("group", name, "read") != nil:
		s.leavesOut("ACL")
	case here != nil && here.Share != share:
		s.leavesOut(name)
		s.unspecifiedIf(!s.isListed(name))
	default:
		s.group(name).Share = share
		return true
	}
	s.unspecifiedIf(!slices.ContainsFunc(t.Partitions, func(p *Partition) bool { return p.positions[name] != nil && !p.positions[name].optional }))
	return false
}

// makeRoom frees a name for a topic that returns. Another topic that never had a record gives way.
func (s *step) makeRoom(t *Topic, name string) error {
	namesake := s.Topics[name]
	if namesake == nil || namesake.Serial == t.Serial || namesake.follows || !namesake.isEmpty() {
		return s.checkFree(name)
	}
	s.mayFailIf(namesake.mirrored || namesake.orphaned)
	s.remove(s.Cluster, namesake, 0)
	if s.Has("snapshot") { // Alter on the cluster is enough
		return nil
	}
	return s.needs("topic", name, "delete")
}

// noteReturn is for a topic that was undeleted or copied. replaces means that members may have a
// position in another topic of its name.
func (s *step) noteReturn(t *Topic, replaces bool) {
	t.returned = true
	for name, g := range s.Groups {
		g.evicted = !g.Share && g.Topic == t.Name && (t.hasPosition(name) || s.hasStaged(name, t))
		certain := slices.ContainsFunc(t.Partitions, func(p *Partition) bool { return p.positions[name] != nil && !p.positions[name].optional })
		g.losesTasks = g.evicted && replaces && certain && g.Protocol == Streams
		if g.evicted && replaces && certain && g.assigned && g.Protocol != Streams {
			g.Protocol, g.Topic, g.left, g.evicted = "", "", s.began, false
		}
	}
	s.touch(t)
}

func (s *step) restoreCluster() error {
	if s.Actor != Offline {
		return errors.New("the directories are not empty")
	}
	snapshot, err := s.directories(s.Args[0])
	if err != nil || snapshot.optional {
		return errUnplayable // the test would erase the volumes, and have nothing to restore
	}
	if s.Has("cluster-dir-only") {
		s.restoreClusterDir(snapshot)
		return nil
	}
	restored := snapshot.content()
	restored.Snapshots, restored.garbage = s.Snapshots, map[string]*expiry{}
	if strings.HasPrefix(s.Args[0], "backup:") { // the volumes are lost
		restored.Snapshots = map[string]*Snapshot{}
	}
	for _, t := range restored.Topics {
		t.Config[cleanupPaused], t.returned = "true", true
		lost, live := s.lostRemotely(snapshot, t), s.withSerial(t.Serial)
		for _, r := range lost {
			r.optional = true
		}
		if live != nil && live.is(tiered) {
			t.uploadedPartitions = len(live.Partitions)
		}
		// Objects that disabled tiering has deleted look like a loss, and the restore then requires a step.
		s.unspecifiedIf(len(lost) > 0 && !s.untiered[t.Serial].Before(snapshot.taken))
		// So do those that the operator has deleted on the advice of an earlier restore.
		s.unspecifiedIf(len(lost) > 0 && snapshot.restores != s.restores && (live == nil || !live.is(tiered)))
		s.touch(t)
	}
	restored.postponeExpiry(s.began.Sub(snapshot.taken))
	s.Here = restored
	s.restores, s.distrusted = s.restores+1, false
	s.repair(restored)
	return nil
}

// restoreClusterDir keeps the topics and their records, and takes everything else from a snapshot.
func (s *step) restoreClusterDir(snapshot *Snapshot) {
	old := snapshot.content()
	old.postponeExpiry(s.began.Sub(snapshot.taken))
	for _, was := range old.Topics {
		t := s.Topics[was.Name]
		s.unspecifiedIf(t == nil || t.Serial != was.Serial || !maps.Equal(t.Config, was.Config))
	}
	s.unspecifiedIf(!s.isPlain() || old.Mirror != nil || snapshot.restores != s.restores)
	s.Groups, s.ACLs, s.Passwords, s.Settings = old.Groups, old.ACLs, old.Passwords, old.Settings
	for _, t := range s.stored() {
		t.mayPause = true
		for i, p := range t.Partitions {
			if clear(p.positions); old.Topics[t.Name] != nil && i < len(old.Topics[t.Name].Partitions) {
				p.positions = old.Topics[t.Name].Partitions[i].positions
			}
		}
	}
	s.unspecifiedIf(len(old.Transactions) > 0)
	s.repair(s.Cluster)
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
func (s *step) repair(c *Cluster) {
	s.disowned = s.backedUp
	for _, id := range sorted(c.Transactions) {
		s.settle(c, id, false)
	}
	c.eachPartition(func(t *Topic, p *Partition) {
		for _, at := range p.positions {
			at.low = min(at.low, p.end)
		}
		t.adopted = s.everTiered
		if t.deletion != nil && t.is(tiered) && p.end > 0 && s.Has("adopt-remote") {
			t.deletion.mayKeep = keepAdopted
			// After a restore, the store may have purged what the snapshot remembers.
			if p.localStart > p.start && !p.trimmed && s.restores == 0 {
				t.deletion.keep = max(t.deletion.keep, keepAdopted)
			}
		}
		t.mayPause = t.mayPause || t.deletion == nil && t.setting("retention.ms") != "-1" // after a long stop
		s.touch(t)
	})
}

func (t *Topic) label(partition int) string { return fmt.Sprintf("%s/%d", t.Name, partition) }
