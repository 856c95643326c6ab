package main

import (
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// inheritGroup gives a new file the group of a directory with the setgid bit. The loopback would
// give it that of the caller.
func (c *client) inheritGroup(h *fuse.InHeader) {
	if !c.server.allUsers {
		return
	}
	if parent, ok := c.cache.stat(h.NodeId); ok && parent.Mode&syscall.S_ISGID != 0 {
		h.Gid = parent.Gid
	}
}
