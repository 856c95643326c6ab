//go:build !kaas_portable

package vfs

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

const nfs41 = "nfs4 filer:/ rw,vers=4.1,hard"

// fakeKernel is the folder of a kernel's NFS module, and what a process knows about that kernel.
type fakeKernel struct {
	*nfsClient

	module string
}

// Values of the parameter that stand for its absence.
const (
	noParameter = "no parameter"
	noModule    = "no module"
)

func newFakeKernel(t *testing.T, release, parameter string) fakeKernel {
	t.Helper()
	k := fakeKernel{module: filepath.Join(t.TempDir(), "nfsv4")}
	k.nfsClient = &nfsClient{delegations: sync.OnceValue(func() *delegationSwitch {
		opened := openDelegationSwitch(k.module, release)
		t.Cleanup(func() { opened.parameter.Close() })
		return opened
	})}
	if parameter == noModule {
		return k
	}
	if err := os.MkdirAll(filepath.Join(k.module, "parameters"), 0o700); err != nil {
		t.Fatal(err)
	}
	if parameter != noParameter {
		k.set(t, parameter)
	}
	return k
}

func (k fakeKernel) set(t *testing.T, parameter string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(k.module, "parameters", "directory_delegations"), []byte(parameter), 0o600); err != nil {
		t.Fatal(err)
	}
}

// cachingClient makes a local directory behave like an NFS client with a claim on it. Unless told
// otherwise, the client caches all that it can: only a listing without a page, or a setattr, shows
// that the claim is gone.
type cachingClient struct {
	statxAsks     bool  // statx reaches the server
	pageStays     bool  // another listing keeps the page in the cache
	hiddenCache   bool  // listings are cached where cachestat does not look
	listsRemoved  bool  // the server lists a removed directory
	listsNothing  bool  // getdents returns no entry
	cachestatErr  error // of cachestat
	beforeListing func()

	claim *osClaim
	path  string

	mu                         sync.Mutex
	hasPage                    bool
	switches                   int64
	statxes, listings, rusages int
}

// hold makes a claim on a mount of the kernel.
func (c *cachingClient) hold(t *testing.T, kernel fakeKernel, mountLine string) {
	t.Helper()
	root := t.TempDir()
	dir := openAs(t, root, mountLine)
	c.path = filepath.Join(root, "claim")
	if err := errors.Join(dir.Mkdir("claim"), unix.Utimes(c.path, make([]unix.Timeval, 2))); err != nil {
		t.Fatal(err)
	}
	held, err := dir.OpenClaim("claim")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { held.Close() })
	c.claim = held.(*osClaim)
	mount := c.claim.handle.mount
	mount.trust = kernel.trust(mount.key, mount.Mount)
	mount.Statx, mount.fadvise, mount.cachestat = c.Statx, c.fadvise, c.cachestat
	mount.getdents, mount.getrusage = c.getdents, c.getrusage
}

func (c *cachingClient) Statx(fd int, path string, flags, mask int, stat *unix.Statx_t) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.statxes++
	err := unix.Statx(fd, path, flags, mask, stat)
	if c.statxAsks {
		c.switches++
	} else if stat.Mtime.Sec == 0 { // no setattr has refreshed the attributes
		stat.Nlink = 2
	}
	return err
}

func (c *cachingClient) fadvise(_ int, offset, length int64, advice int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if offset == 0 && length == 0 && advice == unix.FADV_DONTNEED {
		c.hasPage = c.pageStays
	}
	return nil
}

func (c *cachingClient) cachestat(_ uint, _ *unix.CachestatRange, stat *unix.Cachestat_t, _ uint) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hasPage {
		stat.Cache = 1
	}
	return c.cachestatErr
}

func (c *cachingClient) getdents(fd int, entries []byte) (int, error) {
	if c.beforeListing != nil {
		c.beforeListing()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.listings++
	if c.hasPage || c.hiddenCache {
		return len(entries), nil
	}
	c.hasPage = true
	c.switches++
	if c.listsNothing {
		return 0, nil
	}
	if c.listsRemoved {
		return len(entries), nil
	}
	return unix.Getdents(fd, entries)
}

func (c *cachingClient) getrusage(_ int, usage *unix.Rusage) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rusages++
	usage.Nvcsw = 0
	for range c.switches { // the field's type depends on the architecture
		usage.Nvcsw++
	}
	return nil
}

// pass makes a check that must pass, and reports whether it has listed the claim.
func (c *cachingClient) pass(t *testing.T) (listed bool) {
	t.Helper()
	before := c.listings
	if err := c.claim.Check(); err != nil {
		t.Fatal(err)
	}
	return c.listings > before
}

// written reports whether a check has set the claim's times.
func (c *cachingClient) written(t *testing.T) bool {
	t.Helper()
	info, err := os.Stat(c.path)
	if err != nil {
		t.Fatal(err)
	}
	return info.ModTime().Unix() != 0
}

// requireFence removes the claim behind the client's back.
func (c *cachingClient) requireFence(t *testing.T) {
	t.Helper()
	if err := errors.Join(unix.Utimes(c.path, make([]unix.Timeval, 2)), os.Remove(c.path)); err != nil {
		t.Fatal(err)
	}
	if err := c.claim.Check(); !errors.Is(err, ErrUnlinked) {
		t.Errorf("check of a removed claim: %v", err)
	}
}
