package storagecheck

import (
	"bytes"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// quota reports 64 MiB of free space, less what links and other writers have taken. It reports
// links late.
type quota struct {
	vfs.FS

	perLink, perSecond int64
	began              time.Time

	mu      sync.Mutex
	changes map[time.Time]int64 // of the number of links, by when they are reported
}

const quotaBytes = 64 << 20

func newQuota(server vfs.FS, perLink, perSecond int64) *quota {
	q := &quota{perLink: perLink, perSecond: perSecond, began: time.Now(), changes: map[time.Time]int64{}}
	q.FS = faultfs.NewFault(server, func(op vfs.Op) error {
		q.mu.Lock()
		defer q.mu.Unlock()
		if op.After && op.Err == nil && strings.HasSuffix(op.Path, "link-probe") {
			q.changes[time.Now().Add(3*time.Second)] += map[vfs.OpKind]int64{vfs.OpLink: 1, vfs.OpRemove: -1}[op.Kind]
		}
		return nil
	})
	return q
}

func (q *quota) Usage() (vfs.Usage, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	free := quotaBytes - int64(time.Since(q.began).Seconds())*q.perSecond
	for at, links := range q.changes {
		if !at.After(time.Now()) {
			free -= links * q.perLink
		}
	}
	return vfs.Usage{Total: 2 * quotaBytes, Free: free}, nil
}

func TestCheckNamesTheCostOfLinks(t *testing.T) {
	const size = quotaBytes / 4 / (probeLinks + 1)
	for name, c := range map[string]struct {
		perLink, perSecond int64
		says               string
	}{
		"no quota":              {0, 0, "kaas.storage.links=free"},
		"slow writers":          {0, 100 << 10, "kaas.storage.links=free"},
		"fast writers":          {0, 2 << 20, "kaas.storage.links=auto"},
		"a quota":               {size, 0, "kaas.storage.links=charged"},
		"a quota, with writers": {size, 100 << 10, "kaas.storage.links=charged"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server, o, mount := vfs.NewMem(0), testOptions(), vfs.Mount{Type: "fuse.juicefs"}
				o.JSON = false
				var out bytes.Buffer
				err := runBoth(t.Context(), o, sideOf(server, "a", mount), sideOf(newQuota(server, c.perLink, c.perSecond), "b", mount), &out, io.Discard)
				if err != nil || !strings.Contains(out.String(), c.says) {
					t.Errorf("%v:\n%s", err, &out)
				}
				requireEmpty(t, server)
			})
		})
	}
}
