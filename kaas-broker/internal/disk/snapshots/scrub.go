package snapshots

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const positionName = ".scrub.json"

// Scrub is one run of a verification that reads a share of the records. Successive runs, also on
// later snapshots, take the segments in turn.
type Scrub struct {
	// Segments are those to read.
	Segments []Segment

	snapshot *Snapshot
	live     map[string]vfs.Dir
	last     string // the key of the segment after which the next run begins; empty to keep it
}

type position struct {
	After string `json:"after"`
}

// key orders the segments, and does not depend on the snapshot.
func (s Segment) key() string {
	return fmt.Sprintf("%s/%010d/%s", s.Partition.TopicID, s.Partition.Index, s.Name)
}

// PlanScrub chooses whole segments with at least share, from 0 to 1, of the snapshot's bytes, and adds
// those with a damage report. live has the roots of the volumes, by name, whose directory is the
// cluster's own snapshot. A copy has none, and the day then decides where its share begins.
func (s *Snapshot) PlanScrub(share float64, live map[string]vfs.Dir, now time.Time) *Scrub {
	scrub, all := &Scrub{snapshot: s, live: live}, s.Segments()
	if share >= 1 || len(all) == 0 {
		scrub.Segments = all
		return scrub
	}
	slices.SortFunc(all, func(a, b Segment) int { return strings.Compare(a.key(), b.key()) })
	total := float64(SizeOf(all))
	first, known := scrub.storedPosition(all)
	if !known {
		_, turn := math.Modf(float64(now.Unix()/(24*60*60)) * share)
		for skipped := 0.0; first < len(all)-1 && skipped+float64(all[first].Size) <= turn*total; first++ {
			skipped += float64(all[first].Size)
		}
	}
	all = slices.Concat(all[first:], all[:first])
	// A day's share is counted from the middle of its first segment, which so must not count.
	count, taken := 1, float64(all[0].Size)
	if !known {
		taken = 0
	}
	for ; count < len(all) && taken < share*total; count++ {
		taken += float64(all[count].Size)
	}
	scrub.Segments, scrub.last = slices.Clone(all[:count]), all[count-1].key()
	reports := scrub.reports()
	for _, segment := range all[count:] {
		if slices.ContainsFunc(reports, segment.isNamedBy) {
			scrub.Segments = append(scrub.Segments, segment)
		}
	}
	return scrub
}

// SizeOf returns the bytes of segments.
func SizeOf(segments []Segment) (bytes int64) {
	for _, s := range segments {
		bytes += s.Size
	}
	return bytes
}

func (s *Scrub) storedPosition(sorted []Segment) (first int, known bool) {
	root := s.live[s.snapshot.Inventory.Volumes[0].Name]
	if root == nil {
		return 0, false
	}
	var stored position
	err := within(root, DirName, func(all vfs.Dir) error {
		data, err := vfs.ReadFile(all, positionName, 1<<12)
		return cmp.Or(err, json.Unmarshal(data, &stored))
	})
	return max(slices.IndexFunc(sorted, func(s Segment) bool { return s.key() > stored.After }), 0), err == nil
}

func (s *Scrub) reports() (all []Damage) {
	for _, root := range s.live {
		found, _ := ListDamage(root) // the segments of unreadable reports wait for their turn
		all = append(all, found...)
	}
	return all
}

// isNamedBy reports whether d is about the segment, or one of its indexes.
func (s Segment) isNamedBy(d Damage) bool {
	stem := func(name string) string { return strings.TrimSuffix(name, path.Ext(name)) }
	return d.TopicID == s.Partition.TopicID && d.Partition == s.Partition.Index && stem(d.File) == stem(s.Name)
}

// Finish stores the result of Verify on the live volumes: a report for each damaged partition, none
// for a segment that reads well again, and the position of the next run.
//
// Each file appears by a rename. Of two concurrent verifications the last position wins, and a
// wrong position only changes the order of the segments.
func (s *Scrub) Finish(findings []Finding) error {
	if len(s.live) == 0 {
		return nil
	}
	var errs []error
	damaged := make(map[*Located]bool)
	for _, f := range slices.Backward(findings) { // the first finding of a partition stays
		if f.Partition == nil {
			continue
		}
		damaged[f.Partition] = true
		if d, shared := f.Report(); shared && s.live[f.Partition.Volume] != nil {
			errs = append(errs, WriteDamage(s.live[f.Partition.Volume], s.snapshot.withChecksum(d, *f.Partition)))
		}
	}
	for _, d := range s.reports() {
		if i := slices.IndexFunc(s.Segments, func(segment Segment) bool { return segment.isNamedBy(d) }); i >= 0 {
			if p := s.Segments[i].Partition; !damaged[p] && s.live[p.Volume] != nil {
				errs = append(errs, RemoveDamage(s.live[p.Volume], d))
			}
		}
	}
	// Without its report, only the position brings the next run back to a damaged segment.
	if root := s.live[s.snapshot.Inventory.Volumes[0].Name]; root != nil && s.last != "" && cmp.Or(errs...) == nil {
		data, err := json.Marshal(position{s.last})
		errs = append(errs, err, within(root, DirName, func(all vfs.Dir) error { return vfs.WriteFileAtomic(all, positionName, data) }))
	}
	return errors.Join(errs...)
}
