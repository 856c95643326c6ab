package volumes

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// errHangs is why a volume is offline whose file server does not answer.
var errHangs = errors.New("it does not answer; check its file server")

// monitor is the one loop that watches a volume. A volume of the role fitness.Other is opened again by
// its path, so it needs no restart when its mount dies.
type monitor struct {
	pool    *Pool
	member  config.Volume
	role    fitness.Role
	history fitness.History

	calls     chan struct{} // holds a token during a call, which guards file
	recording chan struct{} // holds a token during keepKnown
	file      probeFile
	syncs     int64         // of the partitions, at the last sample
	synced    time.Duration // the time that they took
	fastest   time.Duration // of the sampled writes
	warnedAt  time.Time     // when a warning was logged last
	warned    bool          // since the volume was open
	failed    bool          // a check has failed since the last successful write
}

// Run opens and monitors the volumes, each by itself, until ctx ends. They stay open until Close.
func (p *Pool) Run(ctx context.Context) error {
	p.started.Store(new(time.Now()))
	var work sync.WaitGroup
	for _, m := range p.monitors {
		if m.role == fitness.Other || p.options.ProbeFile != "" {
			work.Go(func() { m.run(ctx) })
		}
	}
	<-ctx.Done()
	work.Wait()
	return nil
}

// run takes its samples at the same wall-clock times as all other brokers, so that a file server's
// short stalls affect them alike.
func (m *monitor) run(ctx context.Context) {
	if m.role == fitness.Other {
		m.history.Checked(m.check(ctx, true, false))
	}
	const round = evidence.Round
	for last := time.Now(); retry.Sleep(ctx, time.Until(time.Now().Truncate(round).Add(round))) == nil; {
		now := time.Now()
		due := func(rounds int) bool {
			period := time.Duration(rounds) * round
			return !now.Truncate(period).Equal(last.Truncate(period))
		}
		_, offline := m.pool.Mounted(m.member.Name)
		sample := due(sampleRounds)
		reopen, write := sample || errors.Is(offline, ErrOffline), sample || m.history.Suspect()
		if reopen || write || due(checkRounds) {
			c := m.check(ctx, reopen, write)
			if c.Sampled = sample; sample {
				c.Sync, c.Queued = m.meanSync(), m.queuedPart(ctx, c.Latency)
				c.Queued = max(c.Queued, min(c.Latency, m.pool.options.CPU.Explains()))
			}
			m.history.Checked(c)
			m.logDead()
			if m.failed && c.Latency > 0 {
				m.pool.noteRecovery()
			}
			m.failed = c.Mount != nil || c.Write != nil || m.failed && c.Latency == 0
		}
		last = now
	}
	closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace)
	defer cancel()
	_ = vfs.BoundedCall{Slots: m.calls}.Run(closing, m.file.remove) // or the next start replaces it
}

// check is one round. Its result is meaningless once ctx has ended.
func (m *monitor) check(ctx context.Context, reopen, write bool) (c fitness.Check) {
	volume := m.volume()
	if m.role == fitness.Cluster {
		c.Mount = m.call(ctx, true, m.pool.options.Cluster.CheckMounted)
	} else if volume != nil {
		c.Mount = m.call(ctx, true, volume.CheckMounted)
	}
	if m.role == fitness.Other && (reopen || c.Mount != nil) {
		if err := m.reopen(ctx); isUnopened(err) {
			return fitness.Check{}
		} else if err != nil {
			return fitness.Check{Offline: err}
		}
		volume, c.Mount = m.volume(), nil
	}
	if c.Mount != nil {
		return fitness.Check{Mount: fmt.Errorf("%s: %w", m.member.Path, c.Mount)}
	}
	if usage := volume.Usage(); write && (volume.Full() || display.AlmostFull(usage.Free, usage.Total)) {
		// The engine measures only the volumes on which this broker leads a partition.
		_ = m.call(ctx, false, volume.Refresh) // the next round tries again
	}
	if write && m.pool.options.ProbeFile != "" && !volume.Full() && m.pool.Refusal(m.member.Name) == nil {
		var took time.Duration
		if c.Write = m.call(ctx, true, func() (err error) { took, err = m.file.write(volume); return err }); c.Write == nil {
			c.Latency = max(took, 1)
		}
	}
	return c
}

// call counts its wait in ticks of a timer, so that a pause of this process is no hang. measured is
// false for many file calls in a row, whose time says little.
func (m *monitor) call(ctx context.Context, measured bool, do func() error) error {
	var waited time.Duration
	queued := min(3*m.queueTime(), maxQueued) // a write with its sync passes the queue repeatedly
	defer m.history.Waited(0, 0)
	return vfs.BoundedCall{Slots: m.calls, OverdueAfter: evidence.Late, Overdue: func() (time.Duration, error) {
		if waited += evidence.Late; measured {
			m.history.Waited(waited, max(queued, m.pool.options.CPU.Explains()))
		}
		if m.role == fitness.Other && waited >= hangTimeout {
			m.replace(nil, errHangs)
		}
		return evidence.Late, nil
	}}.Run(ctx, do)
}

// volume is the one that was last open, or nil.
func (m *monitor) volume() *storage.Volume {
	if m.role == fitness.Cluster {
		return m.pool.options.ClusterVolume
	}
	m.pool.mu.Lock()
	defer m.pool.mu.Unlock()
	return m.pool.states[m.member.Name].volume
}

func (m *monitor) meanSync() (mean time.Duration) {
	if volume := m.volume(); volume != nil {
		count, took := volume.Syncs()
		if count > m.syncs {
			mean = (took - m.synced) / time.Duration(count-m.syncs)
		}
		m.syncs, m.synced = count, took
	}
	return mean
}

func (m *monitor) reopen(ctx context.Context) error {
	var volume *storage.Volume
	err := m.call(ctx, false, func() (err error) { volume, err = m.find(ctx); return err })
	if ctx.Err() != nil { // the call may still be running
		return ctx.Err()
	}
	if m.replace(volume, err); err == nil {
		m.keepKnown(ctx)
	}
	return err
}

// replace also logs that the volume is offline, now and then, and that it is back.
func (m *monitor) replace(volume *storage.Volume, err error) {
	m.pool.Replace(m.member.Name, volume, err)
	log := m.pool.options.Logger
	switch {
	case err == nil && m.warned:
		m.warned = false
		log.Info().Str("volume", m.member.Name).Str("path", m.member.Path).Msg("volume can be used again")
	case m.pool.Opening(err):
	case err != nil && time.Since(m.warnedAt) >= tellAgain:
		m.warned, m.warnedAt = true, time.Now()
		log.Warn().Err(err).Str("volume", m.member.Name).Str("path", m.member.Path).
			Msg("volume cannot be used: its partitions are not served, all others are. It is tried again until it can")
	}
}

func (m *monitor) logDead() {
	v, log := m.history.Describe(m.member.Name, m.role, nil), m.pool.options.Logger
	if m.role == fitness.Other || m.warned == (v.State == fitness.Dead) {
		return
	}
	if m.warned = !m.warned; m.warned {
		log.Error().Err(v.Cause).Str("path", m.member.Path).
			Msg("a mount of this broker is dead, and /healthz answers 503; mount the file system again and restart the broker")
	} else {
		log.Info().Str("path", m.member.Path).Msg("the mount works again")
	}
}
