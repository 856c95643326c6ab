package mirror

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// The source changes while the target is down, so that a Fetch at the old position would succeed
// or skip records. Only the affected topics stop, and they keep their records until a resync.
func TestMirrorStopsWhereTheSourceHasChanged(t *testing.T) {
	t.Parallel()
	source, sourceBroker := startKaas(t, sourceOptions())
	target, targetBroker := startKaas(t, targetOptions())
	topics := []string{"truncated", "recreated", "expired", "intact"}
	for _, topic := range topics {
		source.createTopic(topic, 1)
		source.write(topic, 0, "a")
	}
	backup := t.TempDir()
	sourceBroker.Freeze(t)
	must.Succeed(t, os.CopyFS(backup, os.DirFS(sourceBroker.Dir())))
	sourceBroker.Thaw(t)
	source.write("truncated", 0, "lost")
	mirror := mirrorcli.Create(t, source.address, target.address)
	target.catchUp(source, topics...)
	targetBroker.Kill(t)

	sourceBroker.Kill(t)
	must.Succeed(t, os.RemoveAll(sourceBroker.Dir()))
	must.Succeed(t, os.CopyFS(sourceBroker.Dir(), os.DirFS(backup)))
	sourceBroker.Resume(t)
	_, err := source.admin.DeleteTopic(t.Context(), "recreated")
	must.Succeed(t, err)
	source.createTopic("recreated", 1)
	for _, topic := range topics {
		source.write(topic, 0, "b")
		source.write(topic, 0, "c", "d")
	}
	source.deleteRecords("expired", 3)
	targetBroker.Resume(t)

	target.wantSameBytes(source, "intact", nil)
	target.wantSameBytes(source, "expired", nil)
	testwait.Until(t, mirrorcli.Timeout, "the log start has followed", func() bool { return target.starts("expired")[0] == 3 })
	for topic, kept := range map[string][]string{"truncated": {"0:a", "1:lost"}, "recreated": {"0:a"}} {
		wantText(t, mirror.AwaitTopic(topic, "failed"), "resync")
		target.wantLog(topic, kept...)
		mirror.Run("resync", topic)
		target.wantSameBytes(source, topic, nil)
	}
}

// Without the tombstone that the source has dropped, a deleted key would stay on the target.
func TestMirrorStopsAfterMissingATombstone(t *testing.T) {
	testtier.Soak(t)
	t.Parallel()
	source, _ := startKaas(t, sourceOptions())
	target, targetBroker := startKaas(t, targetOptions())
	source.createTopic("table", 1, append([]string{"delete.retention.ms=1000"}, compacted...)...)
	source.write("table", 0, "deleted")
	mirror := mirrorcli.Create(t, source.address, target.address)
	target.catchUp(source, "table")
	targetBroker.Stop(t)

	producer := source.newClient()
	must.Succeed(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: "table", Key: []byte("deleted")}).FirstErr())
	testwait.Until(t, mirrorcli.Timeout, "the source has dropped the tombstone", func() bool {
		produce(t, producer, "table", 0, time.Now().String())
		return source.records("table")[0][0].Offset > 1
	})
	targetBroker.Resume(t)
	wantText(t, mirror.AwaitTopic("table", "failed"), "delete.retention.ms")
}

func wantText(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("%q is missing in:\n%s", want, got)
	}
}
