package remoteowner

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// Renew is the active controller's task: it adds tokens until ctx ends. A cluster gets its first one
// when tiered reports that a topic enables tiering.
func (m *Monitor) Renew(ctx context.Context, tiered func() bool, checkClaim func() error) {
	if m.site.Store == nil {
		return
	}
	defer m.recordRenewal(nil)
	var quiet time.Duration // for which each check has shown an inherited token
	for ctx.Err() == nil {
		v := m.check(ctx)
		if v.state != Waiting {
			quiet = 0 // an outage keeps the original from adding tokens too
		}
		unused := v.state == Empty && v.err == nil
		for unused && !tiered() {
			if retry.Sleep(ctx, minInterval) != nil {
				return
			}
		}
		if unused {
			v = m.check(ctx)
		}
		// It takes two tokens to become OK if the first is token 0, or an inherited one.
		for range 2 {
			if !v.permitsToken(quiet) {
				break
			}
			err := m.addToken(ctx, v, checkClaim)
			if ctx.Err() != nil {
				return
			}
			if m.recordRenewal(err); v.state == OK {
				break
			}
			if err != nil { // some stores allow one write a second for a key
				_ = retry.Sleep(ctx, time.Second)
			}
			if v = m.check(ctx); v.state == OK {
				break
			}
		}
		if v.state == Waiting {
			quiet += interval
		}
		_ = retry.Sleep(ctx, interval)
	}
}

func (v view) permitsToken(quiet time.Duration) bool {
	return v.state == OK || v.state == Empty && v.err == nil || v.state == Waiting && (v.fresh || quiet >= QuietPeriod)
}

// addToken publishes the next token, and removes old ones. It repeats a token whose PUT has failed:
// that one may still arrive, so it has to stay on the volume, and new ones would pile up.
func (m *Monitor) addToken(ctx context.Context, v view, checkClaim func() error) error {
	next := newToken(v.store.highest() + 1)
	if i := slices.IndexFunc(v.volume, func(t token) bool { return t.number == next.number }); i >= 0 {
		next = v.volume[i]
	}
	err := m.site.publish(ctx, next, checkClaim)
	if err != nil {
		return err
	}
	lowest := next.number - keptTokens + 1
	for _, t := range v.store.below(lowest) {
		if err = m.site.deleteObject(ctx, m.site.prefix()+t.name); err != nil {
			break
		}
	}
	old := v.volume.below(lowest)
	if err != nil && len(old) > 0 {
		old = old[1:] // listings begin at the volume's lowest token, and must find the rest again
	}
	return errors.Join(err, m.site.remove(ctx, old), m.abortUploads(ctx, m.site.prefix()))
}

func (m *Monitor) recordRenewal(err error) {
	m.mu.Lock()
	first := err != nil && m.renewErr == nil
	m.renewErr = err
	m.mu.Unlock()
	if first {
		m.logger.Warn().Err(err).Msg("cannot renew the ownership of remote storage")
	}
}
