package fileserver

import "github.com/kaas-rs/kaas/kaas-storage/vfs"

const (
	// capacity is what Usage reports of a server without limits, which counts nothing.
	capacity = 1 << 40
	block    = 4 << 10
)

// SetLimits gives the server a size. A directory takes one block of 4 KiB, and a file whole blocks.
// A write that a client delays is checked when it is made, and takes its space when it is sent.
func (s *Server) SetLimits(l vfs.Limits) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limits = l
}

func blocks(size int64) int64 { return (size + block - 1) / block * block }

func (s *Server) usedLocked() (bytes, inodes int64) {
	for n := range s.inodes {
		if n.removed {
			continue
		}
		inodes++
		bytes += blocks(n.data.size)
		if n.isDir() {
			bytes += block
		}
	}
	return bytes, inodes
}

// admitLocked returns the error of a call that needs that many more bytes and inodes, or nil.
func (s *Server) admitLocked(bytes, inodes int64) error {
	if s.limits == (vfs.Limits{}) || bytes <= 0 && inodes == 0 {
		return nil
	}
	usedBytes, usedInodes := s.usedLocked()
	return s.limits.Check(usedBytes+bytes, inodes*(usedInodes+1))
}

// Usage implements vfs.FS.
func (p *Process) Usage() (vfs.Usage, error) {
	s := p.client.server
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.limits == (vfs.Limits{}) {
		return vfs.Usage{Total: capacity, Free: capacity}, nil
	}
	return s.limits.Usage(s.usedLocked()), nil
}
