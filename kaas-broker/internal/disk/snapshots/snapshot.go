package snapshots

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Snapshot is a published snapshot, or a copy of one, with all its volumes. It only reads, and is
// safe for concurrent use.
type Snapshot struct {
	Inventory Inventory
	// Partitions are sorted by topic id and index, so the coordinator's come first.
	Partitions []Located

	dirs map[string]vfs.Dir // by volume
}

// Located is a partition of a snapshot, and the volume that has it.
type Located struct {
	Partition

	Volume string
	origin string // the volume that the inventory names, if an import has put the files on another
}

// Open reads the inventory of a snapshot from its directory on each volume, in any order. It fails
// unless these are all the directories of one snapshot. They must stay open, and are not closed.
func Open(dirs []vfs.Dir) (*Snapshot, error) {
	if len(dirs) == 0 {
		return nil, errors.New("name the snapshot's directory on each volume")
	}
	s := &Snapshot{dirs: make(map[string]vfs.Dir)}
	for _, dir := range dirs {
		if err := s.add(dir); err != nil {
			return nil, err
		}
	}
	for _, v := range s.Inventory.Volumes {
		dir := s.dirs[v.Name]
		if dir == nil {
			return nil, fmt.Errorf("snapshot %s also has the volume %s: add its directory, which ends in %s/%[1]s", s.Inventory.Name, v.Name, DirName)
		}
		for _, part := range v.Parts {
			if err := s.addPart(v.Name, part); err != nil {
				return nil, fmt.Errorf("%s: %w", dir.Path(), err)
			}
		}
	}
	order := func(a, b Located) int {
		return cmp.Or(slices.Compare(a.TopicID[:], b.TopicID[:]), cmp.Compare(a.Index, b.Index))
	}
	slices.SortFunc(s.Partitions, order)
	for i := 1; i < len(s.Partitions); i++ {
		if order(s.Partitions[i-1], s.Partitions[i]) == 0 {
			return nil, fmt.Errorf("the inventory lists partition %s twice", s.Partitions[i])
		}
	}
	return s, nil
}

func (s *Snapshot) add(dir vfs.Dir) error {
	found, err := ReadInventory(dir)
	switch first := s.Inventory; {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s has no %s: it is an incomplete copy, or not a snapshot, whose path ends in %s/NAME", dir.Path(), inventoryName, DirName)
	case err != nil:
		return fmt.Errorf("%s: %w", dir.Path(), err)
	case first.ID == "":
		s.Inventory = found
	case found.ID != first.ID:
		return fmt.Errorf("the directories belong to different snapshots: %s has %s, and %s has %s",
			s.dirs[first.Volume].Path(), first.Label(), dir.Path(), found.Label())
	case s.dirs[found.Volume] != nil:
		return fmt.Errorf("%s and %s both have the volume %s: name only one", s.dirs[found.Volume].Path(), dir.Path(), found.Volume)
	}
	s.dirs[found.Volume] = dir
	return nil
}

func (s *Snapshot) addPart(volume string, part File) error {
	data, err := readChecked(s.dirs[volume], part)
	if err != nil {
		return err
	}
	var stored storedPart
	err = decode(data, &stored)
	for _, p := range stored.Partitions {
		err = cmp.Or(err, p.validate())
		s.Partitions = append(s.Partitions, Located{Partition: p, Volume: volume})
	}
	if err != nil {
		return fmt.Errorf("%s %w", part.Name, err)
	}
	return nil
}

// Dir returns the snapshot's directory on a volume.
func (s *Snapshot) Dir(volume string) vfs.Dir { return s.dirs[volume] }

// OpenPartition opens the directory with the files of a partition.
func (s *Snapshot) OpenPartition(p Located) (vfs.Dir, error) {
	dir, err := OpenPath(s.dirs[cmp.Or(p.origin, p.Volume)], p.path())
	if err != nil {
		return nil, err
	}
	// Only a listing refreshes what a GlusterFS client knows of another machine's files.
	if _, err := dir.List(); err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	return dir, nil
}

// CheckPartition returns a *MismatchError if a file of a partition differs from the inventory. It
// reads no records.
func (s *Snapshot) CheckPartition(p Located) error {
	dir, err := s.OpenPartition(p)
	if vfs.IsGone(err) {
		return &MismatchError{p.path(), reasonMissing}
	} else if err != nil {
		return err
	}
	defer dir.Close()
	for _, f := range p.Files {
		if err := f.Check(dir); err != nil {
			return err
		}
	}
	return nil
}

// ReadClusterFile returns the content of one of Inventory.ClusterFiles, after checking it. A
// directory has none, and a copy may lack it.
func (s *Snapshot) ReadClusterFile(f File) (data []byte, _ error) {
	if f.IsDir() {
		return nil, nil
	}
	parent, name := path.Join(ClusterPath, path.Dir(f.Name)), f.Name
	f.Name = path.Base(name)
	err := within(s.dirs[s.Inventory.Volumes[0].Name], parent, func(dir vfs.Dir) (err error) {
		data, err = readChecked(dir, f)
		return err
	})
	if mismatch, is := errors.AsType[*MismatchError](err); is {
		mismatch.File = name
	} else if errors.Is(err, fs.ErrNotExist) {
		err = &MismatchError{name, reasonMissing}
	}
	return data, err
}

// MismatchError is a file that is not as the inventory describes it.
type MismatchError struct{ File, Reason string }

func (e *MismatchError) Error() string { return e.File + " " + e.Reason }

// Check compares a file in dir with its description, and reads it only if it has a checksum. A
// difference is a *MismatchError.
func (f File) Check(dir vfs.Dir) error {
	if f.Checksum != nil {
		_, err := readChecked(dir, f)
		return err
	}
	return f.checkSize(dir)
}

// checkSize opens the file, because that refuses a symbolic link.
func (f File) checkSize(dir vfs.Dir) error {
	file, err := dir.Open(f.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return &MismatchError{f.Name, reasonMissing}
	} else if err != nil {
		return err
	}
	defer file.Close()
	size, err := vfs.Direct(file).Size()
	if err == nil && (size < f.Size || size > f.Size && !f.MayBeLonger) {
		return &MismatchError{f.Name, fmt.Sprintf("has %d bytes instead of %d", size, f.Size)}
	}
	return err
}

func readChecked(dir vfs.Dir, f File) ([]byte, error) {
	if err := f.checkSize(dir); err != nil {
		return nil, err
	}
	data, err := vfs.ReadFile(dir, f.Name, maxChecksummedBytes)
	if err == nil && f.Checksum != nil && checksum(data) != *f.Checksum {
		return nil, &MismatchError{f.Name, "has been altered: its checksum is wrong"}
	}
	return data, err
}
