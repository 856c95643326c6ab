package offlinetest

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

func TestRepairPausesRetentionAfterADowntime(t *testing.T) {
	const repair = "repair-volumes --data-dir /data"
	for _, single := range []bool{true, false} {
		for _, crash := range []bool{true, false} {
			t.Run(fmt.Sprintf("single=%t,crash=%t", single, crash), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := newSite(t, testcluster.Options{Brokers: 1, Single: single})
					serve := func(idle time.Duration) {
						time.Sleep(idle)
						s.expect("produce -t orders first", 0)
						if !crash {
							s.stop()
						}
						for _, p := range s.Processes() {
							p.Kill()
						}
					}
					s.start()
					s.expect("topics create orders -c retention.ms=50000 -c segment.ms=1000", 0)
					s.expect("topics create long -c retention.ms=3600000", 0)
					s.expect("topics create endless -c retention.ms=-1", 0)
					s.expect("topics create compacted -c retention.ms=50000 -c cleanup.policy=compact", 0)
					serve(2 * time.Minute)
					s.expect(repair, 0, "!OFF")
					s.expect(repair, 0, "!OFF")

					s.start()
					s.expect("topics create inherits", 0)
					s.expect("config set log.retention.ms=60000", 0)
					serve(0)
					time.Sleep(70 * time.Second)
					s.expect("rotate-keys --data-dir /data", 0) // does not count as serving
					s.expect(repair, 0, "topic orders: retention and compaction are OFF", "topic inherits", "!long", "!endless", "!compacted")
					s.expect(repair, 0, "!OFF")
					s.start()
					s.expect("topics describe orders", 0, "kaas.cleanup.paused")
				})
			})
		}
	}
}
