package logdir

import (
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Listing is one listing of a partition's directory. Entries that are not ours (lost+found,
// .snapshot, .nfs…) are left out.
type Listing struct {
	Claims    []uint32      // ascending
	Moved     *MovedError   // where the partition has moved to, nil while it is here
	Manifests []Epoch       // ascending
	Segments  []SegmentName // ascending by SegmentName.compare
	Highest   Epoch         // of all names but the claim of a deletion
	Written   Epoch         // of the files among them: a leader led at this epoch

	Temporaries []Temporary
}

// Temporary is a manifest that was never finished. Its epoch does not count: it was chosen above
// all others by its claim, which does.
type Temporary struct {
	Name  string
	Epoch Epoch
}

// List lists a partition's directory. The error is ErrDeleted if the directory is gone.
func List(dir vfs.Dir) (*Listing, error) {
	entries, err := dir.List()
	if err != nil {
		if IsGone(err) {
			return nil, fmt.Errorf("list %s: %w", dir.Path(), ErrDeleted)
		}
		return nil, &StorageError{Op: "list", Path: dir.Path(), Err: err}
	}
	names := &Listing{Highest: NoEpoch, Written: NoEpoch, Segments: make([]SegmentName, 0, len(entries))}
	for _, entry := range entries {
		names.add(entry)
	}
	slices.Sort(names.Claims)
	slices.Sort(names.Manifests)
	slices.SortFunc(names.Segments, SegmentName.compare)
	return names, nil
}

// Find returns the position that name has in Segments, or would have.
func (n *Listing) Find(name SegmentName) (at int, found bool) {
	return slices.BinarySearchFunc(n.Segments, name, SegmentName.compare)
}

// Has reports whether the file is listed.
func (n *Listing) Has(name SegmentName) bool {
	_, found := n.Find(name)
	return found
}

func (n *Listing) add(entry vfs.Entry) {
	name := entry.Name
	if entry.IsDir {
		n.addDirectory(name)
		return
	}
	if e, ok := parseTemporary(name); ok {
		n.Temporaries = append(n.Temporaries, Temporary{name, e})
		return
	}
	if e, ok := ParseManifest(name); ok {
		n.Manifests = append(n.Manifests, e)
		n.Written = max(n.Written, e)
		n.Highest = max(n.Highest, e)
		return
	}
	if s, ok := ParseSegment(name); ok {
		n.Segments = append(n.Segments, s)
		n.Written = max(n.Written, s.Epoch)
		n.Highest = max(n.Highest, s.Epoch)
	}
}

func (n *Listing) addDirectory(name string) {
	if moved, ok := parseMoved(name); ok {
		n.Highest = max(n.Highest, moved.Epoch)
		if n.Moved == nil || moved.Epoch > n.Moved.Epoch {
			n.Moved = &moved
		}
		return
	}
	number, ok := parseClaim(name)
	if !ok {
		return
	}
	n.Claims = append(n.Claims, number)
	if number != ClaimDeleted {
		n.Highest = max(n.Highest, Epoch(number))
	}
}

// IsOfLog reports whether an entry is a claim, a manifest, a segment's file, or bytes that a
// recovery has saved from one of those files. The files may be unfinished.
func IsOfLog(entry vfs.Entry) bool {
	var n Listing
	n.add(entry)
	listed := len(n.Claims)+len(n.Manifests)+len(n.Segments)+len(n.Temporaries) > 0
	return listed || (!entry.IsDir && savedName().MatchString(entry.Name))
}

// HighestClaim is the number of the highest claim, 0 when there is none.
func (n *Listing) HighestClaim() uint32 {
	if len(n.Claims) == 0 {
		return 0
	}
	return n.Claims[len(n.Claims)-1]
}

// CheckTakeable gives up before a claim is made where none may be.
func (n *Listing) CheckTakeable(dir vfs.Dir) error {
	if err := n.CheckPresent(dir); err != nil {
		return err
	}
	if len(n.Manifests) == 0 {
		return fmt.Errorf("%s: %w", dir.Path(), ErrNoManifest)
	}
	return nil
}

// NoManifest explains a listing without a manifest to someone who has named the directory.
func (n *Listing) NoManifest(dir vfs.Dir) error {
	if len(n.Segments) > 0 {
		return fmt.Errorf("%s: %w", dir.Path(), ErrLostManifest)
	}
	return fmt.Errorf("%s is not a log: %w and no segments", dir.Path(), ErrNoManifest)
}

// MissingSegment returns the *CorruptionError for a log file that is gone.
func MissingSegment(dir vfs.Dir, name SegmentName) error {
	return &CorruptionError{Dir: dir.Path(), File: name.String(), Offset: -1, Cause: fmt.Sprintf("the segment with offset %d is missing", name.Base)}
}

// CheckPresent reports that no leader will lead in this directory again: the partition is being
// deleted, or has moved.
func (n *Listing) CheckPresent(dir vfs.Dir) error {
	switch {
	case n.HighestClaim() == ClaimDeleted:
		return fmt.Errorf("%s: %w", dir.Path(), ErrDeleted)
	case n.Moved != nil:
		return confirmMoved(dir, *n.Moved)
	}
	return nil
}

// Bases lists the bases of an epoch's log files as it appended them, within bounds, ascending.
func (n *Listing) Bases(epoch Epoch, first, last int64) []int64 {
	var bases []int64
	from, _ := n.Find(SegmentName{Base: first})
	for _, s := range n.Segments[from:] {
		if s.Base > last {
			break
		}
		if s.Suffix == LogSuffix && s.Generation == 0 && s.Epoch == epoch {
			bases = append(bases, s.Base)
		}
	}
	return bases
}

// confirmMoved returns the MovedError once it is true for good. The mover may not have come to
// syncing its rename, and a server crash would give the partition back to this directory while
// others already follow the name. So the name must still be there behind a sync.
func confirmMoved(dir vfs.Dir, moved MovedError) error {
	if err := dir.Sync(); err != nil {
		return &StorageError{Op: "sync directory", Path: dir.Path(), Err: err}
	}
	names, err := List(dir)
	if err != nil {
		return err
	}
	if names.Moved == nil || *names.Moved != moved {
		return fmt.Errorf("%s: a server crash has undone the move to volume %s: %w", dir.Path(), moved.Volume, ErrFenced)
	}
	return fmt.Errorf("%s: %w", dir.Path(), &moved)
}

// IsListed reports whether a new listing of dir has the name.
func IsListed(dir vfs.Dir, name string) (bool, error) {
	entries, err := dir.List()
	return slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == name }), err
}
