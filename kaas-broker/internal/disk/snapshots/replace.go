package snapshots

import (
	"errors"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// No shared file system exchanges two directories in one step, so a replacement takes several renames.
// One of the two snapshots outlasts a crash between any of them:
//
//  1. Every copy of the attempt's inventory gets Replaces, the one on the first root last.
//  2. The old snapshot is retired on the first root. This rename commits the replacement.
//  3. It is retired on the other roots, and the attempt takes the name on each.
//
// So an attempt with Replaces, whose name is free on the first root, is whole and must be published.
// Whoever removes attempts calls finishReplacements first.

// HasReplacement reports whether an attempt other than keepID may have to be published by Sweep.
func (r Root) HasReplacement(keepID string) (bool, error) {
	pending, err := r.replacements(keepID)
	return len(pending) > 0, err
}

// FinishReplacements publishes the committed replacements, except keepID. Only the active controller
// may call it, and not at the same time as Publish.
func (r Roots) FinishReplacements(keepID string) error {
	return errors.Join(r.finishReplacements(keepID)...)
}

// finishReplacements returns one error for each root. After an error, that root's attempts must stay. A
// volume that is offline follows the first root when it is back.
func (r Roots) finishReplacements(keepID string) []error {
	errs := make([]error, len(r))
	for i, root := range r {
		pending, err := root.replacements(keepID)
		for _, inventory := range pending {
			if i == 0 {
				err = errors.Join(err, root.publishIfCommitted(inventory))
			} else {
				err = errors.Join(err, root.follow(r[0], inventory))
			}
		}
		errs[i] = err
		if errs[0] != nil {
			break
		}
	}
	return errs
}

// replacements returns the inventories of the attempts with Replaces, except keepID.
func (r Root) replacements(keepID string) (pending []Inventory, _ error) {
	names, err := r.directories()
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		id, isAttempt := strings.CutPrefix(name, attemptPrefix)
		if !isAttempt || id == keepID {
			continue
		}
		inventory, err := r.inventoryOf(name)
		if err != nil {
			return nil, err
		}
		if inventory.Replaces && inventory.ID == id {
			pending = append(pending, inventory)
		}
	}
	return pending, nil
}

// inventoryOf returns the zero value if the inventory is missing or damaged, and an error if that is
// unknown.
func (r Root) inventoryOf(directory string) (Inventory, error) {
	var data []byte
	err := r.do(func(all vfs.Dir) error {
		return within(all, directory, func(dir vfs.Dir) (err error) {
			if _, err = dir.List(); err == nil { // see Root.open
				data, err = vfs.ReadFile(dir, inventoryName, maxInventoryBytes)
			}
			return err
		})
	})
	inventory, _ := parseInventory(data)
	return inventory, unlessGone(err)
}

// publishIfCommitted closes the bins before it looks, so that no earlier controller commits afterwards.
func (r Root) publishIfCommitted(inventory Inventory) error {
	names, err := r.listAfterClosingBins()
	if err != nil || slices.Contains(names, inventory.Name) {
		return err
	}
	return r.do(func(all vfs.Dir) error { return publish(all, inventory) })
}

// follow publishes an attempt on this root if the first root has done so.
func (r Root) follow(first Root, inventory Inventory) error {
	published, err := first.inventoryOf(inventory.Name)
	if err != nil || published.ID != inventory.ID {
		return err
	}
	names, err := r.listAfterClosingBins()
	if err != nil {
		return err
	}
	// An earlier controller may still rename the attempt, but only while the name is free.
	if slices.Contains(names, inventory.Name) && slices.Contains(names, attemptPrefix+inventory.ID) {
		if _, err := r.retire(inventory.Name); unlessGone(err) != nil {
			return err
		}
	}
	return r.do(func(all vfs.Dir) error { return publish(all, inventory) })
}

func (r Root) listAfterClosingBins() ([]string, error) {
	if err := r.checkClaim(); err != nil {
		return nil, err
	}
	names, err := r.directories()
	if err = errors.Join(err, r.closeBins(names)); err != nil {
		return nil, err
	}
	return r.directories()
}
