package upgrade

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The stored assignment names a standby, and the killed brokers leave their probe files behind.
func TestReleaseOpensADirectoryWithAStandby(t *testing.T) {
	harness.NeedKaas(t)
	releases := harness.Releases(t)
	released := releases[slices.IndexFunc(releases, harness.Release.HasLevel4)].Binary(t)
	cluster := harness.StartCluster(t, 2, harness.Options{Rollback: true})
	kaas := func(want string, arguments ...string) error {
		result := harness.Command{Program: harness.Binary(t), Arguments: append(arguments, "--bootstrap-server", cluster.Bootstrap())}.Try(t)
		if !strings.Contains(result.Output+result.Errors, want) {
			return fmt.Errorf("kaas %v: %+v, want %q", arguments, result, want)
		}
		return nil
	}
	connect(t, cluster.Bootstrap()).do(&kmsg.CreateTopicsRequest{
		TimeoutMillis: timeoutMillis, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "spread", NumPartitions: 2, ReplicationFactor: 1}},
	})
	must.Succeed(t, kaas("not a broker id", "brokers", "drain", "one"))
	must.Succeed(t, kaas("it is not running", "brokers", "drain", "9"))
	must.Succeed(t, kaas("broker 1: drained", "brokers", "drain", "1"))
	must.Succeed(t, kaas("drained", "status"))
	files, err := vfs.OS(filepath.Join(cluster.Brokers[0].Dir(), config.ClusterName))
	must.Succeed(t, err)
	defer files.Close()
	root, err := files.OpenDir(".")
	must.Succeed(t, err)
	defer root.Close()
	harness.Eventually(t, time.Minute, func() error {
		stored, err := assignment.Read(root)
		if err != nil {
			return err
		}
		if b, _ := stored.Broker(1); b.Standby != assignment.Drained {
			return fmt.Errorf("stored: %+v", b)
		}
		return nil
	})

	for _, b := range cluster.Brokers {
		b.Kill(t)
		b.SetBinary(released)
	}
	cluster.Resume(t)
	cluster.Settle(t)
	must.Succeed(t, kaas("an older release", "brokers", "drain", "1"))
	c := connect(t, cluster.Bootstrap())
	harness.Eventually(t, time.Minute, func() error {
		if p := c.topic("spread").Partitions; p[0].Leader == p[1].Leader {
			return fmt.Errorf("broker %d leads both partitions", p[0].Leader)
		}
		return kaas("No problems.", "status")
	})
}
