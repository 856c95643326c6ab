package main

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// parallelDirs is how many directories are read at a time, to hide a file server's latency.
const parallelDirs = 32

// directory is one directory below the root, and what was found in it.
type directory struct {
	at         string
	unfinished bool         // it is work that brokers discard
	verdict    *verdict     // nil unless it is a partition or a journal
	children   []*directory // if it is none of these
	err        error        // it could not be read
}

// walk examines the directories of a tree concurrently, but reports each before its children, and those
// in their order. It ends at the first directory in that order that could not be read.
func walk(examine, report func(*directory)) error {
	var running sync.WaitGroup
	defer running.Wait()
	finished := make(chan *directory, parallelDirs)
	active := 0
	root := &directory{at: "."}
	// Both stacks have the first directory on top, so the work stays close ahead of the reports.
	unexamined := []*directory{root}
	unreported := []*directory{root}
	examined := map[*directory]bool{}
	for len(unreported) > 0 {
		if examined[unreported[len(unreported)-1]] {
			d := pop(&unreported)
			delete(examined, d)
			report(d)
			if d.err != nil {
				return d.err
			}
			pushChildren(&unreported, d)
			continue
		}
		for ; active < parallelDirs && len(unexamined) > 0; active++ {
			d := pop(&unexamined)
			running.Go(func() {
				examine(d)
				finished <- d
			})
		}
		d := <-finished
		active--
		examined[d] = true
		pushChildren(&unexamined, d)
	}
	return nil
}

func pop(stack *[]*directory) *directory {
	last := len(*stack) - 1
	top := (*stack)[last]
	*stack = (*stack)[:last]
	return top
}

func pushChildren(stack *[]*directory, parent *directory) {
	for _, child := range slices.Backward(parent.children) {
		*stack = append(*stack, child)
	}
}

// examine verifies a partition or a journal, or lists the children of another directory. disk is rooted
// at root.
func (d *directory) examine(disk vfs.FS, root string) error {
	absolute, err := filepath.Abs(filepath.Join(root, d.at))
	if err != nil {
		return err
	}
	dir, err := disk.OpenDir(d.at)
	if err != nil {
		return err
	}
	defer dir.Close()
	entries, err := dir.List()
	if err != nil {
		return err
	}
	names, err := logdir.List(dir)
	if err != nil {
		return err
	}
	switch {
	case d.at != "." && isUnfinished(absolute, names):
		d.unfinished = true
		return nil
	case slices.ContainsFunc(entries, marksRoot):
		// A cluster directory has claims, as a partition has, and a topic may have the name of any file.
	case names.Highest != storage.NoEpoch:
		v, err := verifyPartition(logtool.ReadOnce(dir), absolute)
		v.Path = filepath.Join(root, d.at)
		d.verdict = &v
		return err
	default:
		found, err := isJournal(dir, absolute)
		if err != nil {
			return err
		}
		if found {
			return d.examineJournal(root)
		}
	}
	for _, entry := range entries {
		if entry.IsDir {
			d.children = append(d.children, &directory{at: path.Join(d.at, entry.Name)})
		}
	}
	return nil
}

// examineJournal lets a witness stand for its journal only if that is missing.
func (d *directory) examineJournal(root string) error {
	name := path.Join(path.Dir(d.at), journal.NameOf(path.Base(d.at)))
	shown := filepath.Join(root, name)
	if _, err := os.Stat(shown); err == nil && name != d.at {
		return nil
	}
	absolute, err := filepath.Abs(shown)
	if err != nil {
		return err
	}
	v, err := verifyJournal(absolute)
	v.Path = shown
	d.verdict = &v
	return err
}

// marksRoot reports whether a file identifies a cluster directory, a volume or a snapshot.
func marksRoot(e vfs.Entry) bool {
	return !e.IsDir && (e.Name == clusterdir.IdentityName || e.Name == ".kaas-volume.json" || e.Name == "inventory.json")
}
