package fileserver

import (
	"slices"
	"time"
)

// cachedName is a client's last lookup of a name. child is nil if the name did not exist.
type cachedName struct {
	child *inode
	at    time.Time
}

type cachedAttributes struct {
	size     int64
	modified time.Time
	at       time.Time
}

func recent(at time.Time) bool { return time.Since(at) < CacheLifetime }

// resolve looks up a name, in the cache if Policy.Stale says so.
func (c *Client) resolve(dir *inode, name string) *inode {
	if known, ok := c.names[dir][name]; ok && recent(known.at) && decide(c.server.policy.Stale) {
		return known.child
	}
	child := dir.entries[name]
	c.learn(dir, name, child)
	return child
}

func (c *Client) learn(dir *inode, name string, child *inode) {
	if c.names[dir] == nil {
		c.names[dir] = make(map[string]cachedName)
	}
	c.names[dir][name] = cachedName{child, time.Now()}
}

// forget drops the client's cached names of a directory, as the forced statx before a listing does.
func (c *Client) forget(dir *inode) { delete(c.names, dir) }

// attributesOf returns the size and time of an inode, from the cache if Policy.Stale says so.
func (c *Client) attributesOf(n *inode) cachedAttributes {
	if known, ok := c.attributes[n]; ok && recent(known.at) && decide(c.server.policy.Stale) {
		return known
	}
	return c.ask(n)
}

// ask gets an inode's attributes from the server. The size includes this client's unsent writes.
func (c *Client) ask(n *inode) cachedAttributes {
	size := n.data.size
	if file, ok := c.files[n]; ok && !n.isDir() {
		file.revalidate(n)
		size = file.view.size
	}
	if kept, known := c.stale[n]; known && kept.size >= 0 {
		size = kept.size
	}
	fresh := cachedAttributes{size: size, modified: n.modified, at: time.Now()}
	c.attributes[n] = fresh
	return fresh
}

// clientFile is a client's cached state of a file.
type clientFile struct {
	view     content // as this client sees it
	version  int64   // of the server's data that view is made of
	at       time.Time
	unsent   []*change // writes that the server has not seen
	unsynced []*change // writes since the last sync, unsent ones included
	failures int       // failed write-backs
	handles  map[*Process]int

	keepUnsynced bool // Policy.KeepUnsynced
}

func (c *Client) file(n *inode) *clientFile {
	file, ok := c.files[n]
	if !ok {
		file = &clientFile{version: -1, handles: make(map[*Process]int), keepUnsynced: c.server.policy.KeepUnsynced}
		c.files[n] = file
	}
	return file
}

// revalidate compares the version with the server's and reloads the file if it differs. Unsent
// writes are applied on top.
func (f *clientFile) revalidate(n *inode) {
	f.at = time.Now()
	if f.version == n.version {
		return
	}
	f.view, f.version = n.data, n.version
	own := f.unsent
	if f.keepUnsynced {
		own = f.unsynced
	}
	for _, w := range own {
		f.view = w.appliedTo(f.view)
	}
}

// write changes the client's view, and the server's content unless the policy delays it.
func (c *Client) write(n *inode, w *change) {
	file := c.file(n)
	file.unsynced = append(file.unsynced, w)
	if decide(c.server.policy.Delay) {
		file.unsent = append(file.unsent, w)
		file.view = w.appliedTo(file.view)
	} else {
		c.send(n, file, []*change{w})
		file.view = w.appliedTo(file.view)
	}
	if known, ok := c.attributes[n]; ok {
		known.size, known.modified = file.view.size, time.Now()
		c.attributes[n] = known
	}
}

// send brings writes to the server, where they are visible to all and not durable.
func (c *Client) send(n *inode, file *clientFile, writes []*change) {
	current := file.version == n.version
	for _, w := range writes {
		if w.Offset+w.Size > n.data.size {
			c.server.beforeAppend(c, n)
		}
		n.data = w.appliedTo(n.data)
		n.pending = append(n.pending, w)
		n.version++
	}
	n.modified = time.Now()
	if current {
		file.version = n.version
	}
}

// flush sends what the server has not seen.
func (c *Client) flush(n *inode) {
	file := c.file(n)
	unsent := file.unsent
	file.unsent = nil
	c.send(n, file, unsent)
}

// sync makes this client's writes durable. Those that a crash of the server undid are sent again.
func (c *Client) sync(n *inode) {
	c.flush(n)
	file := c.file(n)
	for _, w := range file.unsynced {
		n.durableData = w.appliedTo(n.durableData)
		n.data = w.appliedTo(n.data)
	}
	if len(file.unsynced) > 0 {
		n.version++
		file.revalidate(n)
	}
	file.unsynced = nil
	n.pending = slices.DeleteFunc(n.pending, func(w *change) bool { return w.client == c })
}
