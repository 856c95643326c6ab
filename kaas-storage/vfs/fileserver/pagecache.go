package fileserver

import (
	"cmp"
	"maps"
	"slices"
)

// PowerOff discards the client's page cache. Of the writes that [Policy.Delay] has kept there, only
// the pieces that survives selects reach the server, where they are not durable. Afterwards the
// client's handles may only be closed.
func (c *Client) PowerOff(survives func(Change) bool) {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	for _, n := range c.cachedFiles() {
		file := c.files[n]
		var sent []*change
		for _, w := range file.unsent {
			sent = append(sent, slices.DeleteFunc(w.pieces(), func(piece *change) bool { return !survives(piece.Change) })...)
		}
		if len(sent) > 0 {
			c.send(n, file, sent)
		}
		file.unsent, file.unsynced, file.version = nil, nil, -1
	}
}

// FailWriteBack discards the client's unsynced writes that fails selects, as Linux does when it
// cannot write dirty pages back. Each handle of the client that has such a file open gets EIO from
// its next sync, once. A handle that is opened later gets no error.
func (c *Client) FailWriteBack(fails func(Change) bool) {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	for _, n := range c.cachedFiles() {
		file := c.files[n]
		failed := map[*change]bool{}
		for _, w := range file.unsynced {
			if fails(w.Change) {
				failed[w] = true
			}
		}
		if len(failed) == 0 {
			continue
		}
		isFailed := func(w *change) bool { return failed[w] }
		file.unsent = slices.DeleteFunc(file.unsent, isFailed)
		file.unsynced = slices.DeleteFunc(file.unsynced, isFailed)
		file.failures++
		n.pending = slices.DeleteFunc(n.pending, isFailed)
		n.data = n.durableData
		for _, w := range n.pending {
			n.data = n.data.written(w.data, w.Offset)
		}
		n.version++
	}
}

// cachedFiles lists the files in the client's cache in an order that does not depend on the
// schedule.
func (c *Client) cachedFiles() []*inode {
	return slices.SortedFunc(maps.Keys(c.files), func(a, b *inode) int { return cmp.Compare(a.id, b.id) })
}
