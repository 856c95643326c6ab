package trial

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// recheckTimeout bounds how long a volume stays in service after a definite failure, while this
// broker finds out whether its own mount is sound.
const recheckTimeout = 10 * time.Second

// Failure is a volume that this broker has found unsafe.
type Failure struct {
	Volume, Path string
	Reason       error
}

// Failures lists the unsafe volumes, in the order of Options.Volumes. It makes no file call.
func (p *Prover) Failures() []Failure {
	var all []Failure
	for _, v := range p.options.Volumes {
		if err := p.mounts[v.Name].unsafe(); err != nil {
			all = append(all, Failure{Volume: v.Name, Path: v.Path, Reason: err})
		}
	}
	return all
}

// Verdicts says for each volume, by name, whether it is unsafe. It makes no file call.
func (p *Prover) Verdicts() map[string]bool {
	all := make(map[string]bool, len(p.mounts))
	for name, m := range p.mounts {
		all[name] = m.unsafe() != nil
	}
	return all
}

// Fail records that a volume is unsafe, and takes it out of service. The first reason stays.
func (p *Prover) Fail(volume string, why error) {
	m := p.mounts[volume]
	if m == nil {
		return
	}
	m.mu.Lock()
	first := m.failure == nil
	if first {
		m.failure = why
	}
	m.mu.Unlock()
	if !first {
		return
	}
	message := "volume is unsafe and stays in service because of kaas.storage.allow.unsafe; acknowledged records can be lost"
	if p.options.Refuse != nil {
		p.options.Refuse(volume, why)
		message = "volume is unsafe, and this broker acknowledges nothing on it; correct the mount, then restart the broker"
	}
	p.options.Logger.Error().Err(why).Str("volume", m.Name).Str("path", m.Path).Msg(message)
	m.askForRound()
}

// round runs trials until one with a broker that uses the volume has passed, which is normally the
// first, with the controller. A broker that has found the volume unsafe tries all the others, so
// that they learn of a fault that they share. An error means that the round should be repeated soon.
func (p *Prover) round(ctx context.Context, m *mount) error {
	var inconclusive error
	for _, peer := range p.options.Peers() {
		peerUnsafe, err := p.trial(ctx, m, peer)
		switch {
		case errors.Is(err, ErrUnsafe):
			inconclusive = errors.Join(inconclusive, p.assignBlame(ctx, m, peer, peerUnsafe, err))
		case err != nil:
			inconclusive = errors.Join(inconclusive, err)
		case !peerUnsafe && m.unsafe() == nil:
			p.options.Logger.Debug().Str("volume", m.Name).Int32("peer", peer.Node).Msg("storage trial passed")
			return inconclusive
		}
	}
	return inconclusive
}

// trial tests a volume with a peer. The error is ErrUnsafe for a definite failure.
//
// A broker that has found the volume unsafe does not observe: it acknowledges nothing, so its caches
// cannot do harm. That lets a broker with a corrected mount start beside those that still wait for
// their restart.
func (p *Prover) trial(ctx context.Context, m *mount, peer Peer) (peerUnsafe bool, err error) {
	local := side{p.options.Node, m.step}
	remote := side{peer.Node, func(ctx context.Context, name string, step peerv1.TrialStep) (*peerv1.StepResponse, error) {
		return peer.Client.Step(ctx, &peerv1.StepRequest{Node: peer.Node, Volume: m.Name, Trial: name, Step: step})
	}}
	err = confirm(func() error {
		ctx, cancel := context.WithTimeout(ctx, trialTimeout)
		defer cancel()
		status, err := remote.step(ctx, "", peerv1.TrialStep_TRIAL_STEP_STATUS)
		if err != nil {
			return err
		}
		peerUnsafe = status.GetUnsafe()
		if m.unsafe() == nil {
			err = play(ctx, remote, local)
		}
		if err == nil && !peerUnsafe {
			err = play(ctx, local, remote)
		}
		return err
	})
	return peerUnsafe, err
}

// assignBlame follows a definite failure with a peer. Afterwards at least one of the two has found
// the volume unsafe.
func (p *Prover) assignBlame(ctx context.Context, m *mount, peer Peer, peerUnsafe bool, failure error) error {
	p.recheck(ctx, m, failure)
	if peerUnsafe {
		return nil
	}
	asking, cancel := context.WithTimeout(ctx, 2*recheckTimeout)
	defer cancel()
	answer, err := peer.Client.Recheck(asking, &peerv1.RecheckRequest{Node: peer.Node, Volume: m.Name, Failure: describe(failure)})
	if !answer.GetUnsafe() && ctx.Err() == nil {
		p.Fail(m.Name, failure)
	}
	return err
}

// recheck finds the volume unsafe unless a trial with some other broker passes.
func (p *Prover) recheck(ctx context.Context, m *mount, failure error) {
	if m.unsafe() != nil {
		return
	}
	trying, cancel := context.WithTimeout(ctx, recheckTimeout)
	defer cancel()
	var passed atomic.Bool
	var work sync.WaitGroup
	for _, peer := range p.options.Peers() {
		work.Go(func() {
			for {
				_, err := p.trial(trying, m, peer)
				if err == nil {
					passed.Store(true)
					cancel()
				}
				if errors.Is(err, ErrUnsafe) || retry.Sleep(trying, time.Second) != nil {
					return
				}
			}
		})
	}
	work.Wait()
	if !passed.Load() && ctx.Err() == nil && !m.isClosed() {
		p.Fail(m.Name, failure)
	}
}
