package main

import (
	"context"
	"path/filepath"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// node is a file or directory of the store. The loopback finds it by its path, whereas an NFS
// handle never refers to a later directory of the same name. Fencing relies on that.
type node struct{ *fs.LoopbackNode }

func (n *node) WrapChild(_ context.Context, child fs.InodeEmbedder) fs.InodeEmbedder {
	return &node{child.(*fs.LoopbackNode)}
}

func (n *node) Getattr(ctx context.Context, handle fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	errno := n.LoopbackNode.Getattr(ctx, handle, out)
	if errno == fs.OK && n.IsDir() && !n.IsRoot() && n.replaced() {
		return syscall.ESTALE
	}
	return errno
}

// replaced also compares the birth time, which is the node's generation: ext4 reuses inode numbers.
func (n *node) replaced() bool {
	var now unix.Statx_t
	path, known := filepath.Join(n.RootData.Path, n.Path(n.Root())), n.StableAttr()
	if unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_INO|unix.STATX_BTIME, &now) != nil {
		return true
	}
	born := uint64(now.Btime.Sec)*1e9 + uint64(now.Btime.Nsec)
	return now.Ino != known.Ino || born != 0 && born != known.Gen
}
