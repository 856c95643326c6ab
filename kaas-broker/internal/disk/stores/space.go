package stores

import (
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A start needs this much besides a copy of the assignment and of the policy: its incarnation, two
// heartbeats and a claim are directories.
const (
	startBytes       = 16 << 10
	startDirectories = 4
)

// IsFull reports whether an error comes from a full volume, one without free inodes, or an exhausted
// quota.
func IsFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// ExplainFull adds to such an error what it means for a start, and what to do.
func ExplainFull(err error) error {
	return fmt.Errorf("a broker cannot start without free space and free inodes: "+
		"enlarge the volume or its quota, or delete a topic with kaas free-space: %w", err)
}

// NoNode stands for a process that is not a broker.
const NoNode = -1

// CheckSpace returns an error for which IsFull holds if the volume of a directory is too full for a
// start, and else nil. It claims nothing.
func (open Opener) CheckSpace(path string, node int32) error {
	root, err := open.Dir(path, ".")
	if err != nil {
		return nil // not a matter of space
	}
	defer root.Close()
	if err := probeSpace(root, node); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// probeSpace writes as much as a start needs, because statfs does not show a quota. Without a
// controller a broker would serve by the stored policy, which may lack revocations. Other errors are
// left to the steps that follow.
//
// Nothing reads its files. Their names carry the node id, and the next probe of this node removes
// what a crash has left.
func probeSpace(cluster vfs.Dir, node int32) error {
	name := fmt.Sprintf(".kaas-space.%d", node)
	var errs []error
	for i := range startDirectories {
		directory := fmt.Sprintf("%s.%d", name, i)
		errs = append(errs, cluster.Mkdir(directory))
		defer func() { _ = cluster.Rmdir(directory) }()
	}
	_ = cluster.Remove(name)
	defer func() { _ = cluster.Remove(name) }()
	for _, err := range append(errs, writeRandom(cluster, name, startBytes+metadataBytes(cluster))) {
		if IsFull(err) {
			return err
		}
	}
	return nil
}

// metadataBytes is the size of the assignment and of the policy.
func metadataBytes(cluster vfs.Dir) int64 {
	newest := map[string]int64{}
	entries, _ := cluster.List()
	for _, entry := range entries { // sorted, so the highest epoch comes last
		if kind, _, _ := strings.Cut(entry.Name, "."); kind == "assignment" || kind == "users" {
			file, _ := cluster.Stat(entry.Name)
			newest[kind] = file.Size
		}
	}
	return newest["assignment"] + newest["users"]
}

// writeRandom writes bytes that no file system can compress.
func writeRandom(dir vfs.Dir, name string, size int64) error {
	file, err := dir.Create(name)
	if err != nil {
		return err
	}
	data := make([]byte, size)
	_, _ = rand.Read(data) // never fails
	if _, err = file.WriteAt(data, 0); err == nil {
		err = file.Sync()
	}
	return errors.Join(err, file.Close())
}
