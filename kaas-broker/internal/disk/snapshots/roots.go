package snapshots

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Root is the root of a volume, or a separate cluster directory. Its caller closes Dir.
type Root struct {
	Volume string
	Dir    vfs.Dir
	// Claim returns nil only while the caller may publish and remove snapshots. It is nil if no broker runs.
	Claim func() error
}

// Roots are the places of a cluster's snapshots. The first holds the cluster directory, and decides
// whether a snapshot exists.
type Roots []Root

// do runs work on the directory that holds the root's snapshots.
func (r Root) do(work func(all vfs.Dir) error) error {
	all, err := r.open()
	if err == nil {
		defer all.Close()
		err = work(all)
	}
	if err != nil && r.Volume != "" {
		return fmt.Errorf("volume %s: %w", r.Volume, err)
	}
	return err
}

// open opens the directory that holds the root's snapshots. An NFS client may answer a lookup, but not a
// listing, from its cache of missing names. The root has an entry for each topic, so it is listed only then.
func (r Root) open() (vfs.Dir, error) {
	if all, err := r.Dir.OpenDir(DirName); !vfs.IsGone(err) {
		return all, err
	}
	if _, err := r.Dir.List(); err != nil {
		return nil, err
	}
	return r.Dir.OpenDir(DirName)
}

// Prepare durably creates the directory of an attempt on each volume.
func (r Roots) Prepare(id string) error {
	for _, root := range r {
		dir, err := MakePath(root.Dir, DirName+"/"+attemptPrefix+id)
		if err != nil {
			return fmt.Errorf("volume %s: make the snapshot's directory: %w", root.Volume, err)
		}
		_ = dir.Close()
	}
	return nil
}

// Publish turns the attempt inventory.ID into a snapshot. If the name is taken, it returns ErrExists
// or, with replace, retires that snapshot. Call Sweep afterwards, also after an error: it finishes a
// replacement whose old snapshot is gone.
//
// The rename on the first root decides. A successor renames the attempt on that root before it
// touches its files, so this rename either fails or publishes a whole snapshot. A name can be used
// again, so readers compare ids.
func (r Roots) Publish(inventory Inventory, replace bool) error {
	if err := r.FinishReplacements(inventory.ID); err != nil {
		return err
	}
	taken, err := r[0].has(inventory.Name)
	if err != nil {
		return err
	}
	if taken && !replace {
		return fmt.Errorf("%w: %s", ErrExists, inventory.Name)
	}
	inventory.Replaces = taken
	if err := r.writeInventories(inventory); err != nil {
		return err
	}
	if err := r[0].checkClaim(); err != nil {
		return err
	}
	for _, root := range r {
		if err := root.fence(inventory.ID); err != nil {
			return err
		}
		if _, err := root.retire(inventory.Name); unlessGone(err) != nil {
			return err
		}
	}
	for _, root := range slices.Backward(r) {
		if err := root.do(func(all vfs.Dir) error { return publish(all, inventory) }); err != nil {
			return err
		}
	}
	return nil
}

func (r Roots) writeInventories(inventory Inventory) error {
	if !slices.EqualFunc(r, inventory.Volumes, func(root Root, v Volume) bool { return root.Volume == v.Name }) {
		return errors.New("the inventory does not list the cluster's volumes")
	}
	for _, root := range slices.Backward(r) {
		inventory.Volume = root.Volume
		data, err := encode(storedInventory{version, inventory})
		if err := errors.Join(err, inventory.validate()); err != nil {
			return fmt.Errorf("%s %w", inventoryName, err)
		}
		err = root.do(func(all vfs.Dir) error {
			return within(all, attemptPrefix+inventory.ID, func(dir vfs.Dir) error { return vfs.WriteFileAtomic(dir, inventoryName, data) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func publish(all vfs.Dir, inventory Inventory) error {
	if err := all.Rename(attemptPrefix+inventory.ID, inventory.Name); err != nil {
		// A file server answers a resent rename with an error.
		if read(all, inventory.Name).Inventory.ID != inventory.ID {
			return fmt.Errorf("publish the snapshot: %w", err)
		}
	}
	return all.Sync()
}

// directories lists the root's snapshots, attempts and remains.
func (r Root) directories() (names []string, _ error) {
	err := r.do(func(all vfs.Dir) error {
		entries, err := all.List()
		for _, entry := range entries {
			if entry.IsDir {
				names = append(names, entry.Name)
			}
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return names, err
}

func (r Root) has(name string) (bool, error) {
	names, err := r.directories()
	return slices.Contains(names, name), err
}

// Listed is a published snapshot.
type Listed struct {
	Name      string
	Inventory Inventory
	// Err says why the inventory cannot be read. Such a snapshot can only be removed.
	Err error
}

// List returns the snapshots in the root of a volume, sorted by name.
func List(root vfs.Dir) (listed []Listed, _ error) {
	r := Root{Dir: root}
	names, err := r.directories()
	names = slices.DeleteFunc(names, func(name string) bool { return CheckName(name) != nil })
	if err == nil && len(names) > 0 {
		err = r.do(func(all vfs.Dir) error {
			for _, name := range names {
				if l := read(all, name); !errors.Is(l.Err, ErrNotFound) {
					listed = append(listed, l)
				}
			}
			return nil
		})
	}
	if err != nil {
		return nil, fmt.Errorf("list snapshots: %w", err)
	}
	return listed, nil
}

func read(all vfs.Dir, name string) Listed {
	dir, err := all.OpenDir(name)
	if vfs.IsGone(err) {
		err = ErrNotFound
	}
	if err != nil {
		return Listed{Name: name, Err: err}
	}
	defer dir.Close()
	inventory, err := ReadInventory(dir)
	return Listed{name, inventory, err}
}
