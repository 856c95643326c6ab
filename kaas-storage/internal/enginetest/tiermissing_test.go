package enginetest_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
)

func (f *tiered) loseObjects(indexes ...int) {
	objects := f.objects()
	for _, i := range indexes {
		must.Succeed(f.t, f.store.Delete(f.t.Context(), "p/"+objects[i].String()))
	}
	f.take()
}

func TestAdviceOnMissingObjectsDeletesNoReadableRecord(t *testing.T) {
	for _, c := range []struct {
		lost []int
		want string
	}{
		{[]int{0}, "DeleteRecords before offset 1"},
		{[]int{0, 1, 3}, "DeleteRecords before offset 2"},
		{[]int{0, 1, 2, 3, 4}, "DeleteRecords before offset 4"},
		{[]int{1, 2}, "restore it, or let consumers continue at offset 3"},
	} {
		inBubble(t, fmt.Sprint(c.lost), func(t *testing.T) {
			f := newTiered(t)
			f.upload(1, 2, 3, 4, 5)
			f.loseObjects(c.lost...)
			if _, err := f.section(int64(c.lost[0])); err == nil || !strings.HasSuffix(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

func TestLocalRecordsNeedNoObjects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = -1 })
		f.upload(1, 2, 3)
		f.loseObjects(0, 1, 2)
		f.disowned.Store(true)
		f.tier()
		f.serves(f.log...)
	})
}

func TestRestoreUploadsLocalRecordsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.upload(1, 2)
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = -1 })
		f.upload(3, 4)
		f.loseObjects(2, 3)
		must.Succeed(t, f.Handover(t.Context()))
		plan, err := logtool.PlanRemoteRestore(t.Context(), f.dir(), logtool.RemoteRestoreOptions{Store: f.store, Prefix: "p/", LogEnd: 4})
		must.Succeed(t, err)
		must.Succeed(t, plan.Apply(f.dir()))
		f.take()
		f.tier()
		f.has("0 1 4 3")
		f.serves(f.log...)
	})
}
