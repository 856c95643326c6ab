package offlinetest

import (
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

func TestOfflineCommandsRunOnVolumesInMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		original := newSite(t, testcluster.Options{Brokers: 1})
		original.start()
		original.expect("topics create orders", 0)
		original.expect("produce -t orders first", 0)
		original.expect("snapshots create nightly", 0)
		original.expect("snapshots verify /data/.kaas-snapshots/nightly --records", 0, "no damage", "!warning")
		original.stop()

		restored := newSite(t, testcluster.Options{Brokers: 1, SeparateClusterDir: true})
		restored.machine["/backup"] = original.Volume(testcluster.Data).Direct
		restored.expect("snapshots restore /backup/.kaas-snapshots/nightly --data-dir /data", 0)
		restored.expect("repair-volumes --data-dir /data", 0)
		restored.expect("move-cluster-dir /data/__cluster /cluster", 0)
		restored.expect("rotate-keys --data-dir /data --cluster-dir /cluster", 0)
		restored.expect("free-space --data-dir /data --cluster-dir /cluster", 0, "orders")
		restored.start()
		restored.expect("consume -t orders --from-beginning -n 1", 0, "first")
	})
}
