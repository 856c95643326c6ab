package usage_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Without its limit, each flood fills the volume's bytes or inodes.
func TestFloodStopsNoOtherTeam(t *testing.T) {
	testtier.Change(t)
	for name, flood := range map[string]func(s *site, n int){
		"bytes": func(s *site, n int) { _ = s.write("shop.flood", int32(n%3), 32*kib) },
		"tiny segments": func(s *site, n int) {
			for i := range 2 {
				_ = s.send(s.leader("shop.flood", 0), "shop.flood", 0, 1, time.Unix(0, 0).AddDate(0, 0, 8*(2*n+i)))
			}
		},
		"clones": func(s *site, n int) {
			if s.run(fmt.Sprint("topics clone shop.seed shop.clone-", n)).Code == 0 {
				_ = s.write(fmt.Sprint("shop.clone-", n), 0, 900*kib)
				s.run(fmt.Sprint("topics delete shop.clone-", n))
				time.Sleep(time.Second)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, three, func(s *site) {
				s.setLimit("shop", 2*mib)
				s.do("topics create shop.flood -p 3 -c retention.ms=-1 -c message.timestamp.after.max.ms=9223372036854775807", "topics create billing.invoices -p 3")
				s.fill("shop.seed", 300*kib)
				s.fill("billing.deleted", 100*kib)
				s.do("topics delete billing.deleted")
				s.Volume(testcluster.Data).Server.SetLimits(vfs.Limits{Bytes: 24 * mib, Inodes: 2500})

				billing, acknowledged := s.client(kgo.RecordDeliveryTimeout(time.Minute)), 0
				stopBilling := s.every(200*time.Millisecond, func(n int) {
					record := &kgo.Record{Topic: "billing.invoices", Partition: int32(n % 3), Value: []byte("invoice")}
					if err := billing.ProduceSync(s.t.Context(), record).FirstErr(); err != nil {
						s.t.Errorf("billing: %v", err)
					}
					if acknowledged++; s.lists(declare.VolumeFull) || s.lists(declare.VolumeAlmostFull) {
						s.t.Errorf("the volume fills: %+v", s.Problems())
					}
				})
				stopFlood := s.every(50*time.Millisecond, func(n int) { flood(s, n) })
				time.Sleep(15 * time.Second)
				testcluster.During(10*time.Second, s.Crash(s.Controller()%3+1))
				time.Sleep(15 * time.Second)
				testcluster.During(10*time.Second, s.Crash(s.Controller()))
				time.Sleep(15 * time.Second)
				stopFlood()
				stopBilling()

				s.expectFull("shop.flood", name != "clones")
				s.expect("topics restore billing.deleted", 0)
				s.expect("status", 0)
				if acknowledged < 150 {
					s.t.Errorf("billing has written only %d records", acknowledged)
				}
			})
		})
	}
}
