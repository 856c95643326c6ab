package api_test

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
)

func TestOwnRecordsAreTakenFromABrokerWhoseClockIsAhead(t *testing.T) {
	b := newBench(t)
	topic := b.topic("letters", 1)
	tomorrow := storagetest.Stamped(t, time.Now().Add(24*time.Hour).UnixMilli())
	must.Succeed(t, b.handlers.Append(t.Context(), peer.Key{Topic: topic.ID}, tomorrow))
}
