package snapshots

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// clonePrefix and the new topic's id name the directory in which a clone is made. It outlasts the
	// addition of the topic, and so tells a successor which topic directories may lack a row.
	clonePrefix = ".clone."
	// stagedTopic is the directory in it that becomes the topic's.
	stagedTopic = "topic"
)

// Read runs work on the published snapshot of that name. It returns ErrNotFound if there is none.
func (r Roots) Read(name string, work func(*Snapshot) error) error {
	var listed Listed
	err := r[0].do(func(all vfs.Dir) error {
		_, err := all.List() // see Root.open
		listed = read(all, name)
		return errors.Join(err, listed.Err)
	})
	if errors.Is(err, ErrNotFound) || listed.Name == "" && vfs.IsGone(err) {
		return fmt.Errorf("%w: %s", ErrNotFound, name)
	} else if err != nil {
		return err
	}
	return r.readVolumes(name, listed.Inventory.Volumes, work)
}

// ReadAttempt runs work on the attempt inventory.ID, whose links have ended, without publishing it.
func (r Roots) ReadAttempt(inventory Inventory, work func(*Snapshot) error) error {
	if err := r.writeInventories(inventory); err != nil {
		return err
	}
	return r.readVolumes(attemptPrefix+inventory.ID, inventory.Volumes, work)
}

func (r Roots) readVolumes(name string, volumes []Volume, work func(*Snapshot) error) error {
	var dirs []vfs.Dir
	for _, v := range volumes {
		i := slices.IndexFunc(r, func(root Root) bool { return root.Volume == v.Name })
		if i < 0 {
			return fmt.Errorf("the active controller cannot use volume %s", v.Name)
		}
		var dir vfs.Dir
		err := r[i].do(func(all vfs.Dir) (err error) {
			if _, err = all.List(); err == nil {
				dir, err = all.OpenDir(name)
			}
			return err
		})
		if vfs.IsGone(err) {
			return &MismatchError{"its directory on volume " + v.Name, reasonMissing}
		} else if err != nil {
			return err
		}
		defer dir.Close()
		if _, err := dir.List(); err != nil { // other brokers have written the parts
			return err
		}
		dirs = append(dirs, dir)
	}
	s, err := Open(dirs)
	if err != nil {
		return err
	}
	return work(s)
}

// Stage is one volume's directory of a clone that is being made. It is safe for concurrent use.
//
// Nothing in it counts before the topic is in the assignment, and each attempt has a new random
// topic id. A successor removes an unfinished stage, and by then its topic can no longer be added.
type Stage struct{ topic, coordinator vfs.Dir }

// StageClone durably creates the directory of the clone with this topic id.
func (r Root) StageClone(id uuid.UUID) (*Stage, error) {
	dir, err := MakePath(r.Dir, path.Join(DirName, clonePrefix+id.String()))
	if err != nil {
		return nil, fmt.Errorf("volume %s: make the clone's directory: %w", r.Volume, err)
	}
	defer dir.Close()
	var s Stage
	if s.topic, err = MakePath(dir, stagedTopic); err != nil {
		return nil, err
	}
	if s.coordinator, err = MakePath(dir, CoordinatorTopic); err != nil {
		return nil, errors.Join(err, s.topic.Close())
	}
	return &s, nil
}

// Close releases the directory.
func (s *Stage) Close() error { return errors.Join(s.topic.Close(), s.coordinator.Close()) }

// Link makes a second set of links to a partition's files, which may be taken over, and returns their
// directory. A file of the snapshot that differs from the inventory is a *MismatchError.
func (s *Stage) Link(ctx context.Context, snapshot *Snapshot, p Located) (vfs.Dir, error) {
	dir, err := s.link(ctx, snapshot, p)
	if _, differs := errors.AsType[*MismatchError](err); differs || vfs.IsGone(err) {
		// A crash of the file server undoes new links, which says nothing about the snapshot.
		return nil, cmp.Or(snapshot.CheckPartition(p), errors.New("its new links are lost: "+err.Error()))
	}
	return dir, err
}

func (s *Stage) link(ctx context.Context, snapshot *Snapshot, p Located) (vfs.Dir, error) {
	from, err := snapshot.OpenPartition(p)
	if err != nil {
		return nil, err
	}
	defer from.Close()
	parent := s.topic
	if p.IsCoordinator() {
		parent = s.coordinator
	}
	to, err := MakePath(parent, strconv.Itoa(int(p.Index)))
	if err != nil {
		return nil, err
	}
	if err := linkFiles(ctx, from, to, p.Files); err != nil {
		return nil, errors.Join(err, to.Close())
	}
	return to, nil
}

// linkFiles checks the new links, because the snapshot may be deleted or replaced meanwhile.
func linkFiles(ctx context.Context, from, to vfs.Dir, files []File) error {
	for _, f := range files {
		if err := ctx.Err(); err != nil {
			return err
		}
		// The directory was empty, so a name that exists is from a resent call. Check finds a lost one.
		if err := vfs.Link(from, f.Name, to, f.Name); unlessGone(err) != nil && !errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("make a hard link of %s: %w", f.Name, err)
		}
		if err := f.Check(to); err != nil {
			return err
		}
	}
	return to.Sync()
}

// PlaceClone durably renames the staged partitions to the directory of the topic.
//
// It makes one rename on each volume, and cannot be repeated. Stage explains why an interruption is
// safe.
func (r Root) PlaceClone(t topicdir.Topic) error {
	named, err := MakePath(r.Dir, topicdir.Escape(t.Name))
	if err != nil {
		return fmt.Errorf("volume %s: %w", r.Volume, err)
	}
	defer named.Close()
	id := t.ID.String()
	return r.do(func(all vfs.Dir) error {
		return within(all, clonePrefix+id, func(stage vfs.Dir) error {
			if err := vfs.Move(stage, stagedTopic, named, id); err != nil {
				// A file server answers a resent rename with an error.
				if _, missing := named.Stat(id); missing != nil {
					return fmt.Errorf("move the clone into place: %w", err)
				}
			}
			return errors.Join(named.Sync(), stage.Sync())
		})
	})
}

// Clones lists the topic ids of the clones that have a directory here.
func (r Root) Clones() (ids []uuid.UUID, _ error) {
	names, err := r.directories()
	for _, name := range names {
		text, isClone := strings.CutPrefix(name, clonePrefix)
		if id, err := uuid.Parse(text); isClone && err == nil {
			ids = append(ids, id)
		}
	}
	return ids, err
}

// AbortClone unlinks the staged partitions. Afterwards no late PlaceClone can succeed.
func (r Root) AbortClone(ctx context.Context, id uuid.UUID) error {
	return unlessGone(r.do(func(all vfs.Dir) error {
		return within(all, clonePrefix+id.String(), func(stage vfs.Dir) error {
			if err := walk(ctx, stage, stagedTopic, removeEntry); err != nil {
				return err
			}
			return stage.Sync()
		})
	}))
}

// RetireClone leaves the clone's directory to FinishRemovals. The topic must have a row, or no
// directory on this volume.
func (r Root) RetireClone(id uuid.UUID) error {
	_, err := r.retire(clonePrefix + id.String())
	return unlessGone(err)
}
