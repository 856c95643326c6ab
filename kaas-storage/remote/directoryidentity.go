package remote

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// identityPrefix begins like a temporary name, so no release lists the file as an object.
const identityPrefix = temporaryPrefix + "store-"

// identity tells a store's directory from whatever else its path may lead to, such as the mount
// point after an unmount. It is the random name of an empty file in the root: device and inode
// numbers can change with each mount. A nil identity accepts any directory.
type identity struct {
	name atomic.Pointer[string] // nil until this process has written or listed an object
}

// check fails if the root lacks the known identity file.
func (id *identity) check(fsys vfs.FS) error {
	if id == nil || id.name.Load() == nil {
		return nil
	}
	return inParent(fsys, *id.name.Load(), func(root vfs.Dir, name string) error {
		_, err := root.Stat(name)
		if vfs.IsGone(err) {
			return fmt.Errorf("the directory lacks the store's identity file %s: mount it again, or restart if you have replaced the store", name)
		}
		return err
	})
}

// learn remembers the root's identity file, unless one is known, and then checks it. With create it
// adds the file to a root that has none.
func (id *identity) learn(fsys vfs.FS, create bool) error {
	if id == nil || id.name.Load() != nil {
		return id.check(fsys)
	}
	root, names, err := readDir(fsys, ".")
	if err != nil {
		return err
	}
	defer root.Close()
	var name string
	switch i := slices.IndexFunc(names, isIdentity); {
	case i >= 0:
		name = names[i]
	case !create:
		return nil
	default:
		if name, err = createIdentity(root); err != nil {
			return fmt.Errorf("create the store's identity file: %w", err)
		}
	}
	id.name.CompareAndSwap(nil, &name)
	return id.check(fsys)
}

func isIdentity(name string) bool { return strings.HasPrefix(name, identityPrefix) }

// createIdentity is one atomic step. Any process may repeat it without fencing, because each of
// several files identifies the directory. The name is random, and is never used again.
func createIdentity(root vfs.Dir) (string, error) {
	name := identityPrefix + rand.Text()
	file, err := root.Create(name)
	if err != nil {
		return "", err
	}
	return name, errors.Join(file.Close(), root.Sync())
}
