package cluster

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/control"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/mirror"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// The backoff before a new term follows one that has failed.
const (
	firstTermBackoff = 50 * time.Millisecond
	maxTermBackoff   = 5 * time.Second
)

// governor takes the place of the election for a single broker: it begins a new term whenever one
// has failed. Its methods must not overlap.
type governor struct {
	options    *Options
	controller *control.Controller
	brokers    soleBroker

	term    *control.Term // nil after a failure
	failure error
}

// start begins the first term.
func (g *governor) start() error {
	g.begin(context.Background())
	return g.failure
}

func (g *governor) begin(ctx context.Context) {
	g.term, g.failure = g.controller.Begin(ctx, g.options.Stores.Claim.Epoch(), g.options.withFullVolume(g.brokers))
}

// run runs terms until ctx ends, or until another process has taken the directory over. In that
// case Single.watchClaim ends the broker.
func (g *governor) run(ctx context.Context) {
	backoff := retry.Backoff{Initial: firstTermBackoff, Max: maxTermBackoff}
	for {
		if g.term != nil {
			g.failure = g.term.Run(ctx)
			if ctx.Err() != nil {
				return
			}
			g.term.End()
			g.term = nil
			backoff.Reset()
		}
		if errors.Is(g.failure, clusterdir.ErrFenced) && g.options.Stores.Claim.Superseded() {
			return
		}
		delay := backoff.Next()
		g.options.Logger.Warn().Err(g.failure).Dur("pause", delay).Msg("topics could not be written; they are read again")
		if retry.Sleep(ctx, delay) != nil {
			return
		}
		g.failure = g.options.Stores.Claim.Renew(ctx)
		if g.failure == nil {
			g.begin(ctx)
		}
	}
}

func (g *governor) close() {
	if g.term != nil {
		g.term.Close()
	}
}

// soleBroker is control.Brokers for a single broker. It applies each change before the change
// returns, so there is nothing to wait for or to supervise.
type soleBroker struct {
	options      *Options
	journalOwner string
	claimRemoved chan struct{} // ends the term
}

func (b soleBroker) Publish(a *assignment.Assignment) { b.options.Follower.Apply(a) }

func (b soleBroker) CheckClaim() error { return b.options.Stores.Claim.Check() }

func (soleBroker) Prepare(context.Context, *assignment.Store) error { return nil }

func (soleBroker) Open(*assignment.Store, *policy.Store, func([]active.Led)) {}

func (soleBroker) PeerClient() *http.Client { return nil }

func (soleBroker) ConfigureStore(*metastore.Options) {}

func (b soleBroker) Mirrors() mirror.Brokers {
	return delivery.Mirrors{Slots: b.options.Stores.Slots.Count(), Local: mirrorService{b.options}}
}

func (b soleBroker) IsDead(journalOwner string) bool { return journalOwner != b.journalOwner }

func (b soleBroker) Run(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case <-b.claimRemoved:
		return errors.New("the claim on the cluster directory was removed; exclude the volume from cleanups of empty directories")
	}
}

func (soleBroker) Close() {}

func (soleBroker) Propagated(context.Context, assignment.Version) error { return nil }

func (soleBroker) Remove(int32) error { return errors.New("this broker is the only one") }
