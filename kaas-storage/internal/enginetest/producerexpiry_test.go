package enginetest_test

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// In each case the producer's records have timestamps of 1970.
func TestProducerExpiryNeedsEvidence(t *testing.T) {
	const day = 24 * time.Hour
	for name, c := range map[string]struct {
		expiry        time.Duration
		offline, idle time.Duration
		expired       bool
	}{
		"idle for a day":               {expiry: day, idle: day + time.Minute, expired: true},
		"old records":                  {expiry: day, idle: time.Hour},
		"offline for days":             {expiry: day, offline: 3 * day, idle: 4 * time.Minute},
		"offline for days, then idle":  {expiry: day, offline: 3 * day, idle: 6 * time.Minute, expired: true},
		"a short expiry is the user's": {expiry: time.Second, idle: time.Minute, expired: true},
		"negative expiry":              {expiry: -1, idle: time.Hour},
		"zero expiry":                  {expiry: 0, idle: time.Hour},
		"largest expiry":               {expiry: math.MaxInt64, idle: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBench(t, vfs.NewMem(16<<20), storage.Options{RetentionInterval: -1})
				b.config.ProducerExpiry = c.expiry
				p := b.take()
				appendDurable(t, p, sequenced(t, 7, 0, 0, 1))
				must.Succeed(t, p.Handover(t.Context()))
				time.Sleep(c.offline)
				p = b.take()
				time.Sleep(c.idle)
				appendDurable(t, p, records(t, "a", 1, 1000))
				must.Succeed(t, p.Handover(t.Context())) // its checkpoint expires producers
				if retry := appendDurable(t, b.take(), sequenced(t, 7, 0, 0, 1)); retry.Duplicate == c.expired {
					t.Errorf("the retry is %+v", retry)
				}
			})
		})
	}
}
