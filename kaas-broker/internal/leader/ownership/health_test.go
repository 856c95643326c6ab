package ownership_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-storage"
)

func TestUnreadableAssignmentIsNotPartitionDamage(t *testing.T) {
	var readable atomic.Bool
	check := func() error {
		if readable.Load() {
			return nil
		}
		return fmt.Errorf("read: %w", &storage.CorruptionError{Dir: "__cluster", File: "assignment.json", Offset: -1, Cause: "wrong checksum"})
	}
	bubble(t, ownership.Options{CheckAssigned: check}, func(b *bench) {
		topic := b.publish("events", 1)
		synctest.Wait()
		b.expect(topic, 0, ownership.ErrUnavailable)
		if h := b.Health(); len(h.Damaged) > 0 || len(h.Failed) != 1 || !strings.Contains(h.Failed[0].Reason, "assignment.json") {
			b.t.Errorf("damaged: %v, failed: %v", h.Damaged, h.Failed)
		}
		if b.TransactionDamaged(key(topic, 0), 1) {
			b.t.Error("open transactions count as damaged")
		}
		readable.Store(true)
		time.Sleep(time.Minute)
		b.led(topic, 0)
	})
}
