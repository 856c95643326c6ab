package trial_test

import (
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// claimCalls collects the kinds of calls on a claim, from its creation until another process removes
// it. Any of them can change what a client caches.
type claimCalls struct {
	prefix string // of the claim's name

	mu      sync.Mutex
	kinds   map[string]bool
	removed bool
}

func (c *claimCalls) hook(op vfs.Op) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	onClaim := strings.HasPrefix(op.Name, c.prefix) || strings.HasPrefix(path.Base(op.Path), c.prefix)
	switch {
	case !onClaim || c.removed:
	case op.Kind == vfs.OpRmdir:
		c.removed = true
	default:
		c.kinds[op.Kind.String()] = true
	}
	return nil
}

func (c *claimCalls) sorted() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.kinds))
}

// A trial proves something only about the calls that it makes.
func TestTrialsUseClaimsAsLeadersDo(t *testing.T) {
	play(t, func(c *cluster) {
		ofTrial := &claimCalls{prefix: "claim", kinds: map[string]bool{}}
		c.start(0, faultfs.NewFault(c.mount(), ofTrial.hook), faultfs.NewFault(c.mount(), ofTrial.hook))
		time.Sleep(joining)

		ofLeader := &claimCalls{prefix: "leader.", kinds: map[string]bool{}}
		log, err := storage.OpenLog(c.ctx, faultfs.NewFault(c.mount(), ofLeader.hook), "log")
		if err != nil {
			c.Fatal(err)
		}
		defer log.Close(c.ctx)
		for range 2 { // the partition is idle in between
			offset, err := log.Append(c.ctx, storage.Record{Value: []byte("record")})
			if err == nil {
				err = log.Trim(c.ctx, offset)
			}
			if err != nil {
				c.Fatal(err)
			}
			time.Sleep(10 * time.Minute)
		}
		if leader, trial := ofLeader.sorted(), ofTrial.sorted(); len(leader) == 0 || !slices.Equal(leader, trial) {
			c.Errorf("a leader makes the calls %q on its claim, and a trial %q", leader, trial)
		}
	})
}
