package operations

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

func takesSnapshot(l model.Line) bool {
	return l.Verb == "kaas snapshots create" || l.Verb == "kaas backups create" || l.Verb == "kaas topics clone" && !l.Has("snapshot")
}

// playDuringCommit is for lines that end in "! commit ID". That transaction is decided before the
// line, and one of its partitions gets the marker only afterwards. A copy must have all of it.
func (w *world) playDuringCommit(l model.Line) error {
	id := l.Fault[1]
	l.Fault, l.Flags = nil, slices.DeleteFunc(l.Flags, func(flag string) bool { return flag == "dry-run" })
	commit := model.Line{Actor: model.Admin, Verb: "end", Args: []string{model.Expand(id), "commit"}}
	if w.model.Predict(commit).MayFail {
		return w.play(l)
	}
	var o outcome
	w.markers.closed.Store(true)
	w.markers.committing.Go(func() { o = w.execute(context.Background(), commit, false) })
	w.wait(time.Second)
	p := w.model.Predict(commit)
	err := errEnded // if the transaction may have timed out first
	if !p.MayFail {
		w.model = p.After
		err = w.play(l)
	}
	if w.markers.release(); o.err != nil && !p.MayFail {
		return &failure{"outcome", "failure", o.err.Error()}
	}
	return err
}

// markerGate keeps a commit marker from one partition of each transaction while it is closed.
type markerGate struct {
	closed     atomic.Bool
	committing sync.WaitGroup
}

func (g *markerGate) release() {
	g.closed.Store(false)
	g.committing.Wait()
}

func (g *markerGate) wrap(next coordinator.Delivery) coordinator.Delivery {
	return gatedDelivery{g, next}
}

type gatedDelivery struct {
	gate *markerGate
	next coordinator.Delivery
}

func (d gatedDelivery) Deliver(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error {
	if !d.gate.closed.Load() || !m.Commit || len(to) == 0 {
		return d.next.Deliver(ctx, m, to)
	}
	return append([]error{errors.New("the test holds the marker back")}, d.next.Deliver(ctx, m, to[1:])...)
}
