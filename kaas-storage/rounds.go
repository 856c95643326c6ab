package storage

import (
	"cmp"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// rounds is what Engine.housekeep remembers from one round to the next.
type rounds struct {
	roster   *roster
	byVolume map[*volume.Volume][]*Partition
	recency  recency
	journals map[*journalSet]journalState
}

// update follows the roster. The partitions that stay keep their entries in recency, and their order.
func (r *rounds) update(next *roster) {
	if next == r.roster {
		return
	}
	r.roster = next
	r.byVolume = groupByVolume(next.all)
	unlisted := make(map[*Partition]bool, len(next.all))
	for _, p := range next.all {
		unlisted[p] = true
	}
	r.recency = slices.DeleteFunc(r.recency, func(p recentPartition) bool {
		stays := unlisted[p.Partition]
		delete(unlisted, p.Partition)
		return !stays
	})
	for _, p := range next.all {
		if unlisted[p] {
			r.recency = append(r.recency, recentPartition{Partition: p})
		}
	}
}

// selectDue returns the partitions that this round visits, and marks them in recency. Those are the
// ones that are awake. With all, or after a change of a journal, it is every one.
func (r *rounds) selectDue(sets []*journalSet, all bool) (due []*Partition) {
	journals := make(map[*journalSet]journalState, len(sets))
	for _, set := range sets {
		journals[set] = set.state()
		all = all || journals[set] != r.journals[set]
	}
	r.journals = journals
	for i := range r.recency {
		p := &r.recency[i]
		p.due = all || !p.isDormant()
		if p.due {
			due = append(due, p.Partition)
		}
	}
	return due
}

func groupByVolume(partitions []*Partition) map[*volume.Volume][]*Partition {
	groups := map[*volume.Volume][]*Partition{}
	for _, p := range partitions {
		groups[p.volume] = append(groups[p.volume], p)
	}
	return groups
}

// recency is a list of partitions that can be sorted by the time of their last append.
type recency []recentPartition

// recentPartition is a partition as of its last visit, so that a dormant one need not be read.
type recentPartition struct {
	*Partition

	due         bool // it is visited in this round
	appended    time.Time
	sorted      bool // appended has been read
	keptOpen    bool
	producerIDs int  // see producerLoad
	crowded     bool // likewise
}

// newRecency marks all partitions as due.
func newRecency(partitions []*Partition) recency {
	r := make(recency, len(partitions))
	for i, p := range partitions {
		r[i] = recentPartition{Partition: p, due: true}
	}
	return r
}

// sort puts the most recently appended to first. It reads only the partitions that are due, and takes
// linear time if the order has not changed.
func (r recency) sort() {
	changed := false
	for i := range r {
		if p := &r[i]; p.due {
			p.mu.Lock()
			last := p.checkpointer.dirty.last
			p.mu.Unlock()
			changed = changed || !p.sorted || !last.Equal(p.appended)
			p.appended = last
			p.sorted = true
		}
	}
	if !changed {
		return
	}
	slices.SortFunc(r, func(a, b recentPartition) int {
		if order := b.appended.Compare(a.appended); order != 0 {
			return order
		}
		return cmp.Compare(a.label, b.label)
	})
}
