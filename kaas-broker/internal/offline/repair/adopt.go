package repair

import (
	"cmp"
	"maps"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// assignNames gives each name to one topic, and soft-deletes its namesakes. A listed topic keeps its
// name, unless the assignment is outdated. Otherwise the topic with the highest epoch gets it: a topic
// begins above the epochs of a deleted one.
func (r *repair) assignNames(topics []*topic) {
	const unlisted = assignment.TopicState("")
	rank := func(t *topic) int {
		if hint := r.before.hints[t.row.ID]; t.row.HoldsName() && !r.before.outdated || hint != nil && hint.HoldsName() {
			return 0
		}
		return 1
	}
	taken := make(map[string]bool)
	for _, t := range slices.SortedStableFunc(slices.Values(topics), func(a, b *topic) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.highestEpoch(), a.highestEpoch()))
	}) {
		switch row, name := t.row, catalog.Fold(t.row.Name); {
		case row.State == assignment.SoftDeleted:
		case taken[name]:
			row.State, row.KeepFor, row.Declared, row.Guard = assignment.SoftDeleted, keepUnlisted, nil, assignment.Guard{}
			r.reportf("topic %s: there are several of this name; the one with id %s is soft-deleted, and kept", row.Name, row.ID)
		case row.State == unlisted:
			row.State, taken[name] = assignment.Live, true
		default:
			taken[name] = true
		}
	}
}

func (t *topic) highestEpoch() storage.Epoch {
	highest := storage.NoEpoch
	for _, dirs := range t.dirs {
		for _, d := range dirs {
			highest = max(highest, d.Highest)
		}
	}
	return highest
}

// adopt completes the row of a topic that only the volumes have.
func (r *repair) adopt(t *topic, partitions int) {
	t.growTo(partitions)
	r.relinkMirror(t)
	if t.row.State != assignment.Live {
		return
	}
	r.reportf("topic %s: is only on the volumes, and is added with %d partitions", t.row.Name, partitions)
	if hint := r.before.hints[t.row.ID]; hint == nil || !hint.HoldsName() { // a soft deletion changes no directory
		r.reportf("topic %s: may have been deleted; if so, delete it again", t.row.Name)
	}
}

// relinkMirror keeps a topic read-only whose partitions follow a mirror. If the cluster has no
// mirror, repairMirror reports the promotion.
func (r *repair) relinkMirror(t *topic) {
	following := false
	for _, dirs := range t.dirs {
		d, _ := newest(dirs)
		following = following || d.following
	}
	names := slices.Sorted(maps.Keys(r.before.mirrors))
	if !following || len(names) == 0 {
		return
	}
	if hint := r.before.hints[t.row.ID]; hint != nil && slices.Contains(names, hint.Mirror.Name) {
		t.row.Mirror = assignment.Mirror{Name: hint.Mirror.Name, State: assignment.Following, SourceID: hint.Mirror.SourceID}
		r.reportf("topic %s: follows the mirror %s", t.row.Name, hint.Mirror.Name)
		return
	}
	// No source has this id, so the mirror copies nothing from what may be another topic.
	t.row.Mirror = assignment.Mirror{Name: names[0], State: assignment.Following, SourceID: uuid.Max}
	r.advisef("topic %[1]s: is read-only and not copied, because its source is unknown; if the source still has all its records, "+
		"delete it so that its mirror copies it again; otherwise keep them with: kaas mirror promote --force %[2]s %[1]s", t.row.Name, names[0])
}
