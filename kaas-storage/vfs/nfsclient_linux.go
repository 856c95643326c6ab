//go:build !kaas_portable

package vfs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
)

// nfsClient knows which reads of a claim this kernel's NFS client may answer from its cache. While
// it holds a directory delegation, Linux answers even a forced statx that way.
//
// Invariants:
//   - A forced statx alone is trusted only where the client cannot hold a directory delegation.
//     Whatever is unknown counts as a delegation.
//   - Trust is never regained while the process lives. A client may keep its delegations after they
//     are switched off, and a measurement cannot prove that there is no cache.
type nfsClient struct {
	delegations func() *delegationSwitch // opened with the first mount that needs it
	evidence    sync.Map                 // *cacheEvidence by mountKey
}

// thisKernel is shared by all file systems of the process, because brokers open a volume again and
// again, and what one handle has learned must not be forgotten with it.
var thisKernel = &nfsClient{delegations: sync.OnceValue(func() *delegationSwitch {
	return openDelegationSwitch(nfsModule, kernelRelease())
})}

// trust returns the state of one mount.
func (c *nfsClient) trust(key mountKey, mount Mount) *readTrust {
	evidence, _ := c.evidence.LoadOrStore(key, new(cacheEvidence))
	t := &readTrust{cacheEvidence: evidence.(*cacheEvidence)}
	if mount.mayDelegateDirectories() {
		t.delegations = c.delegations()
	}
	return t
}

// cacheEvidence is what is known about the caches of one mount.
type cacheEvidence struct {
	statxCached, listingCached atomic.Bool // DetectCaches has proven these
	// neededSetattr says that the last listing was inconclusive, so its check continued as CheckSetattr.
	neededSetattr atomic.Bool
}

// readTrust says which reads reach the server of one NFS mount.
type readTrust struct {
	*cacheEvidence

	delegations *delegationSwitch // nil if the protocol version has no directory delegations
}

// statxSuffices must be asked before the statx. A delegation that is granted after that moment
// shows that the claim still existed after the check began.
func (t *readTrust) statxSuffices() bool {
	if t.statxCached.Load() {
		return false
	}
	return t.delegations == nil || t.delegations.alwaysOff()
}

// delegationSwitch watches the module parameter directory_delegations.
type delegationSwitch struct {
	parameter *os.File // nil if the kernel has none; open for the life of the process
	seenOn    atomic.Bool
}

func openDelegationSwitch(module, release string) *delegationSwitch {
	s := new(delegationSwitch)
	parameter, err := os.Open(filepath.Join(module, "parameters", "directory_delegations"))
	if err == nil {
		s.parameter = parameter
		return s
	}
	// Distributions backport features, so the version alone proves nothing. The parameter is known to
	// be missing only if its module is visible, which it is not in every container.
	_, moduleErr := os.Stat(module)
	missing := errors.Is(err, fs.ErrNotExist) && moduleErr == nil
	s.seenOn.Store(!missing || !predatesDirectoryDelegations(release))
	return s
}

// alwaysOff reports whether directory delegations are off, and were at each earlier call. Root can
// change the parameter at any time, so each call reads it.
func (s *delegationSwitch) alwaysOff() bool {
	if s.seenOn.Load() {
		return false
	}
	if s.parameter == nil {
		return true
	}
	var value [1]byte
	if _, err := s.parameter.ReadAt(value[:], 0); err != nil || value[0] != 'N' {
		s.seenOn.Store(true)
		return false
	}
	return true
}
