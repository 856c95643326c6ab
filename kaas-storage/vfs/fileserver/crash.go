package fileserver

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// Change is what a crash of the server can undo: an entry of a directory, or half of a write.
type Change struct {
	Client string
	Kind   faultfs.ChangeKind // ChangeWrite or a change of a directory
	Name   string             // the entry: for a rename the new name, for a write the name at open
	Offset int64              // of writes, in bytes
	Size   int64
}

// Entry reports whether the change is one of a directory.
func (c Change) Entry() bool { return c.Kind != faultfs.ChangeWrite }

// change is a pending change of the inode that it is kept with.
type change struct {
	Change
	client *Client
	child  *inode
	data   []byte

	before, after content // the last content that the write was applied to, and the result

	links    []string  // of a rename: the names that the child still has in this directory
	transfer *transfer // of a rename between two directories
	leaves   bool      // this is the transfer's side of the old name
}

// pieces returns the parts of a change that can survive separately: for a write, its two halves.
func (c *change) pieces() []*change {
	if c.leaves {
		return nil // the other side stands for it
	}
	if c.Entry() || len(c.data) < 2 {
		return []*change{c}
	}
	half := len(c.data) / 2
	first := *c
	first.before, first.after = content{}, content{}
	second := first
	first.data, first.Size = c.data[:half], int64(half)
	second.data, second.Size, second.Offset = c.data[half:], int64(len(c.data)-half), c.Offset+int64(half)
	return []*change{&first, &second}
}

// Crash restarts the server. survives selects the unsynced changes that remain, which become
// durable. Later calls find the server running: to model an outage, delay them.
func (s *Server) Crash(survives func(Change) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range s.pendingLocked() {
		if n.isDir() {
			s.crashDirectory(n, survives)
		} else {
			crashFile(n, survives)
		}
	}
	s.dropUnreachable()
}

// pendingLocked lists the inodes with pending changes in an order that does not depend on the
// schedule.
func (s *Server) pendingLocked() []*inode {
	var all []*inode
	for n := range s.inodes {
		if len(n.pending) > 0 {
			all = append(all, n)
		}
	}
	slices.SortFunc(all, func(a, b *inode) int { return cmp.Compare(a.id, b.id) })
	return all
}

// Pending lists what a crash at this moment could undo.
func (s *Server) Pending() []Change {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []Change
	for _, n := range s.pendingLocked() {
		for _, c := range n.pending {
			for _, piece := range c.pieces() {
				all = append(all, piece.Change)
			}
		}
	}
	return all
}

func (s *Server) crashDirectory(n *inode, survives func(Change) bool) {
	for _, c := range n.pending {
		if c.survives(survives) {
			c.applyEntry(n.durableEntries)
		} else {
			c.client.lost[n]++
		}
	}
	n.pending = nil
	n.entries = maps.Clone(n.durableEntries)
}

// survives asks once for both sides of a transfer.
func (c *change) survives(ask func(Change) bool) bool {
	t := c.transfer
	if t == nil {
		return ask(c.Change)
	}
	if !t.decided {
		t.decided, t.survives, c.child.transfer = true, ask(t.arrival), nil
	}
	return t.survives
}

// applyEntry applies a directory change. Earlier changes may have been lost.
func (c *change) applyEntry(entries map[string]*inode) {
	switch c.Kind {
	case faultfs.ChangeCreate, faultfs.ChangeMkdir:
		entries[c.Name] = c.child
	case faultfs.ChangeRemove, faultfs.ChangeRmdir:
		if entries[c.Name] == c.child {
			delete(entries, c.Name)
		}
	case faultfs.ChangeRename:
		maps.DeleteFunc(entries, func(name string, child *inode) bool { return child == c.child && !slices.Contains(c.links, name) })
		if !c.leaves {
			entries[c.Name] = c.child
		}
	default:
	}
}

func crashFile(n *inode, survives func(Change) bool) {
	for _, c := range n.pending {
		for _, piece := range c.pieces() {
			if survives(piece.Change) {
				n.durableData = n.durableData.written(piece.data, piece.Offset)
			}
		}
	}
	n.pending = nil
	n.data = n.durableData
	n.version++
}

// dropUnreachable drops the inodes that have lost all names, and revives those whose removal was
// undone.
func (s *Server) dropUnreachable() {
	reached := make(map[*inode]int, len(s.inodes))
	reach(s.root, reached)
	for n := range s.inodes {
		if n.links = reached[n]; n.links > 0 {
			n.removed, n.remover = false, nil
			continue
		}
		n.gone = true
		delete(s.inodes, n)
	}
}

// reach counts the names of n and of everything below it.
func reach(n *inode, reached map[*inode]int) {
	if reached[n]++; reached[n] > 1 {
		return
	}
	for _, child := range n.entries {
		reach(child, reached)
	}
}
