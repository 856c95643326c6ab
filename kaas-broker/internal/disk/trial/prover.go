package trial

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rs/zerolog"

	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// interval is the time between two rounds on a volume.
	interval = 3 * time.Minute
	// firstBackoff follows an inconclusive round, and doubles up to interval.
	firstBackoff = 2 * time.Second
	// probeInterval precedes each attempt of the local probe.
	probeInterval = time.Second
	// failoverDelay lets the takeovers that follow a change of controller go first.
	failoverDelay = 5 * time.Second
)

// Volume is a directory that brokers share.
type Volume struct {
	Name string // the same on all brokers
	Path string // for messages
	// Open opens its root. It fails while the volume is not mounted.
	Open func() (vfs.Dir, error)
}

// Peer is another broker.
type Peer struct {
	Node   int32
	Client peerv1.TrialServiceClient
}

// Options configure a Prover.
type Options struct {
	Node    int32
	Volumes []Volume
	// Peers returns the other live brokers: the active controller first, then by node id. It must
	// not block. nil: there are none, and only the local probe runs.
	Peers func() []Peer
	// Refuse takes a volume out of service. It is called once for each volume at most, and must not
	// block. nil: an unsafe volume is only reported.
	Refuse func(volume string, why error)
	Logger zerolog.Logger
}

// Prover tests the volumes of one broker, and serves the trials of other brokers. It is safe for
// concurrent use.
type Prover struct {
	options Options
	mounts  map[string]*mount
}

// New returns a prover that answers other brokers at once. Run begins its own trials.
func New(o Options) *Prover {
	p := &Prover{options: o, mounts: map[string]*mount{}}
	for _, v := range o.Volumes {
		p.mounts[v.Name] = newMount(v)
	}
	return p
}

// Run tests each volume until ctx ends. A receipt from controllerChanged, which may be nil, asks for
// new trials. Call it once.
func (p *Prover) Run(ctx context.Context, controllerChanged <-chan struct{}) {
	var work sync.WaitGroup
	defer work.Wait()
	for _, m := range p.mounts {
		work.Go(func() { p.runTrials(ctx, m) })
		work.Go(func() { p.runProbes(ctx, m) })
	}
	var trialsDue <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-controllerChanged:
			trialsDue = time.After(failoverDelay)
		case <-trialsDue:
			for _, m := range p.mounts {
				m.askForRound()
			}
		}
	}
}

func (m *mount) askForRound() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// runProbes waits first: the volume was probed when it was opened.
func (p *Prover) runProbes(ctx context.Context, m *mount) {
	for retry.Sleep(ctx, interval) == nil {
		err := confirm(func() error {
			// The probe syncs nothing, so a crash of the file server can fail it. One crash must not
			// fail several.
			_ = retry.Sleep(ctx, probeInterval)
			return m.probe(ctx)
		})
		if errors.Is(err, ErrUnsafe) {
			p.Fail(m.Name, err)
		} else {
			p.logInconclusive(ctx, m, err)
		}
	}
}

func (p *Prover) runTrials(ctx context.Context, m *mount) {
	if p.options.Peers == nil {
		return
	}
	defer func() {
		closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), endTimeout)
		defer cancel()
		m.close(closing)
	}()
	backoff := retry.Backoff{Initial: firstBackoff, Max: interval}
	for {
		wait := interval
		if err := p.round(ctx, m); err != nil {
			p.logInconclusive(ctx, m, err)
			wait = backoff.Next()
		} else {
			backoff.Reset()
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		case <-m.wake:
		}
		if ctx.Err() != nil {
			return
		}
	}
}

func (p *Prover) logInconclusive(ctx context.Context, m *mount, err error) {
	if err == nil || ctx.Err() != nil {
		return
	}
	level := zerolog.DebugLevel // a volume that is full or hangs is reported elsewhere
	if errors.Is(err, errUnconfirmed) {
		level = zerolog.WarnLevel
	}
	p.options.Logger.WithLevel(level).Err(err).Str("volume", m.Name).Msg("storage trial was inconclusive, and will be repeated")
}
