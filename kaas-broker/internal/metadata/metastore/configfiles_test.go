package metastore_test

import (
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestFailedWriteOfAConfigFileIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var failing atomic.Bool
		p := start(t, faultfs.NewFault(vfs.NewMem(64<<20), func(op vfs.Op) error {
			if failing.Load() && op.Kind.Mutating() && strings.HasPrefix(op.Path, "t/") {
				return syscall.EIO
			}
			return nil
		}))
		_, err := p.create("t", 1, nil)
		must.Succeed(t, err)
		defer p.run(t)()
		failing.Store(true)
		must.Succeed(t, p.set("t", "retention.ms", "1000"))
		time.Sleep(time.Minute)
		if problems := p.Problems(); len(problems) != 1 {
			t.Fatalf("problems while writes fail: %v", problems)
		}
		failing.Store(false)
		time.Sleep(time.Minute)
		if problems := p.Problems(); len(problems) != 0 {
			t.Errorf("problems a minute later: %v", problems)
		}
	})
}

func TestConfigFileIsWrittenWhenItsVolumeIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPooled(t)
		topic, err := p.create("t", 1, map[string]string{"kaas.volumes": "bulk"})
		must.Succeed(t, err)
		p.setOffline("bulk")
		must.Succeed(t, p.set("t", "retention.ms", "1000"))
		defer p.run(t)()
		time.Sleep(5 * time.Minute)
		p.isBack("bulk")
		time.Sleep(time.Minute)
		stored, err := topicdir.ReadConfig(p.open["bulk"], topicdir.Topic{Name: "t", ID: topic.ID})
		if stored["retention.ms"] != "1000" {
			t.Errorf("a minute later, the volume has the settings %v: %v", stored, err)
		}
	})
}

func TestConfigFileIsWrittenWhenItsVolumeHasOpened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPooled(t)
		topic, err := p.create("t", 1, map[string]string{"kaas.volumes": "bulk"})
		must.Succeed(t, err)
		pool := volumes.New(volumes.Options{Members: members[:2], Default: p.open["default"]})
		p.process = start(t, p.files["default"], func(o *metastore.Options) { o.Volumes = pool })
		defer p.run(t)()
		time.Sleep(time.Second)
		pool.Replace("bulk", p.open["bulk"], nil)
		time.Sleep(time.Second)
		if _, err := topicdir.ReadConfig(p.open["bulk"], topicdir.Topic{Name: "t", ID: topic.ID}); err != nil {
			t.Error(err)
		}
	})
}
