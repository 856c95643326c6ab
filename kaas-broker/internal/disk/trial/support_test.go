package trial_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/trial"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// cluster is provers on one file server that caches and delays all it may. Broker 0 is controller.
type cluster struct {
	*testing.T
	server *fileserver.Server
	ctx    context.Context
	work   sync.WaitGroup
	// network, if set, sees each step before and after its delivery, and can fail it.
	network func(from int32, r *peerv1.StepRequest, delivered bool) error

	mu      sync.Mutex
	brokers []*broker // by node id
}

type broker struct {
	*trial.Prover
	refused atomic.Pointer[error]
}

func play(t *testing.T, test func(c *cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		always := func() bool { return true }
		ctx, stop := context.WithCancel(t.Context())
		c := &cluster{T: t, ctx: ctx, server: fileserver.New(fileserver.Policy{Stale: always, Delay: always, Attributes: always})}
		test(c)
		stop()
		c.work.Wait()
		time.Sleep(time.Hour) // calls that hang return
	})
}

// mount is a new, sound client of the file server.
func (c *cluster) mount() vfs.FS { return c.server.Client("client").Process("process") }

// start starts a broker on each mount, in place of the one with that node id. nil stands for a
// broker of a release without trials.
func (c *cluster) start(first int, mounts ...vfs.FS) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, mount := range mounts {
		node, b := int32(first+i), &broker{}
		b.Prover = trial.New(trial.Options{
			Node:    node,
			Volumes: []trial.Volume{{Name: "v", Open: func() (vfs.Dir, error) { return mount.OpenDir(".") }}},
			Peers:   func() []trial.Peer { return c.peers(node) },
			Refuse:  func(_ string, why error) { b.refused.Store(&why) },
		})
		if int(node) == len(c.brokers) {
			c.brokers = append(c.brokers, nil)
		}
		c.brokers[node] = b
		c.work.Go(func() { b.Run(c.ctx, nil) })
	}
}

func (c *cluster) peers(of int32) (all []trial.Peer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for node, b := range c.brokers {
		if int32(node) != of {
			all = append(all, trial.Peer{Node: int32(node), Client: link{c, of, b}})
		}
	}
	return all
}

// expectRefused compares the brokers that have refused the volume, such as "[0 2]", and their reason.
func (c *cluster) expectRefused(want, reason string) {
	c.Helper()
	var nodes []int
	for node, b := range c.brokers {
		if why := b.refused.Load(); why != nil {
			nodes = append(nodes, node)
			if !strings.Contains((*why).Error(), reason) || reason == "" {
				c.Errorf("broker %d: %v; want %q", node, *why, reason)
			}
		}
	}
	if got := fmt.Sprint(nodes); got != want {
		c.Errorf("brokers %s have refused the volume, want %s", got, want)
	}
}

func (c *cluster) expectClean() {
	c.Helper()
	dir, err := c.mount().OpenDir(".kaas-trials")
	if err != nil {
		c.Fatal(err)
	}
	defer dir.Close()
	if entries, err := dir.List(); err != nil || len(entries) > 0 {
		c.Errorf("left behind: %v, error %v", entries, err)
	}
}

// link is the network from one broker to another.
type link struct {
	c    *cluster
	from int32
	to   *broker
}

func (l link) Step(ctx context.Context, r *peerv1.StepRequest) (*peerv1.StepResponse, error) {
	if l.c.network == nil {
		return l.to.Step(ctx, r)
	}
	if err := l.c.network(l.from, r, false); err != nil {
		return nil, err
	}
	answer, err := l.to.Step(ctx, r)
	if lost := l.c.network(l.from, r, true); lost != nil {
		return nil, lost
	}
	return answer, err
}

func (l link) Recheck(ctx context.Context, r *peerv1.RecheckRequest) (*peerv1.RecheckResponse, error) {
	return l.to.Recheck(ctx, r)
}

// lie is a way in which a mount is unsafe. One process alone notices none of them.
type lie int

const (
	cachedClaims  lie = iota // only its own removals are noticed
	sharedMkdir              // only its own directories make a mkdir fail
	cachedListing            // a directory is listed once
	ignoredSync              // what it writes is not visible to others
)

// liar is such a mount. Brokers that share one are on the same machine.
type liar struct {
	vfs.FS
	lie     lie
	own     sync.Map // paths that it has made or removed
	listing sync.Map
}

func (l *liar) OpenDir(path string) (vfs.Dir, error) { return l.dir(l.FS.OpenDir(path)) }

func (l *liar) dir(dir vfs.Dir, err error) (vfs.Dir, error) {
	if err != nil {
		return nil, err
	}
	return &lyingDir{dir, l}, nil
}

type lyingDir struct {
	vfs.Dir
	mount *liar
}

func (d *lyingDir) OpenDir(name string) (vfs.Dir, error) { return d.mount.dir(d.Dir.OpenDir(name)) }

func (d *lyingDir) key(verb, name string) string { return verb + d.Path() + "/" + name }

func (d *lyingDir) Mkdir(name string) error {
	err := d.Dir.Mkdir(name)
	if _, again := d.mount.own.Swap(d.key("made", name), true); d.mount.lie == sharedMkdir && !again {
		return nil
	}
	return err
}

func (d *lyingDir) Rmdir(name string) error {
	d.mount.own.Store(d.key("removed", name), true)
	return d.Dir.Rmdir(name)
}

func (d *lyingDir) List() ([]vfs.Entry, error) {
	entries, err := d.Dir.List()
	if d.mount.lie == cachedListing && err == nil && strings.Contains(d.Path(), "/trial.") {
		first, _ := d.mount.listing.LoadOrStore(d.Path(), entries)
		return first.([]vfs.Entry), nil
	}
	return entries, err
}

func (d *lyingDir) OpenClaim(name string) (vfs.Claim, error) {
	claim, err := d.Dir.OpenClaim(name)
	if err != nil || d.mount.lie != cachedClaims {
		return claim, err
	}
	return cachedClaim{claim, d.mount, d.key("removed", name)}, nil
}

func (d *lyingDir) Create(name string) (vfs.File, error) {
	file, err := d.Dir.Create(name)
	if err != nil || d.mount.lie != ignoredSync {
		return file, err
	}
	return unsyncedFile{file}, nil
}

type cachedClaim struct {
	vfs.Claim
	mount *liar
	key   string
}

func (c cachedClaim) Check() error {
	if _, removed := c.mount.own.Load(c.key); removed {
		return c.Claim.Check()
	}
	return nil
}

type unsyncedFile struct{ vfs.File }

func (unsyncedFile) Sync() error { return nil }
