package broker_test

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func TestSnapshotOutlastsADowntimeByAnHour(t *testing.T) {
	playSnapshots(t, 1, func(f *fixture) { f.options.Single = true }, func(s *snapshotting) {
		s.mustCreate("nightly", adminapi.CreateSnapshot{Keep: time.Minute})
		s.at.process.Kill()
		time.Sleep(20 * time.Minute)
		s.at = s.startAgain(s.at)
		client := s.client(s.at)
		defer client.Close()
		s.admin = admin.New(client, 30*time.Second)
		time.Sleep(55 * time.Minute)
		s.expectStored("nightly")
		time.Sleep(10 * time.Minute)
		s.expectStored()
	})
}
