package metastore_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// Run must not build a topic beside the request that creates it: the first to finish has the topic
// led, and the leader removes the other's temporary manifest.
func TestSlowCreationIsNotBuiltTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var manifests atomic.Int32
		p := start(t, faultfs.NewFault(vfs.NewMem(64<<20), func(op vfs.Op) error {
			if op.Kind == vfs.OpRename && !op.After && strings.HasPrefix(op.NewName, "manifest.") {
				manifests.Add(1)
				<-time.After(time.Minute)
			}
			return nil
		}))
		created := make(chan error)
		go func() {
			_, err := p.create("t", 1, nil)
			created <- err
		}()
		synctest.Wait()
		defer p.run(t)()
		must.Succeed(t, <-created)
		if n := manifests.Load(); n != 1 {
			t.Errorf("the first manifest was written %d times", n)
		}
	})
}
