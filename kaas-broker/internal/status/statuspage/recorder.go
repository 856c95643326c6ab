package statuspage

import (
	"context"
	"net/http"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peerjson"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// recorder samples the counters of all brokers, also without viewers: a broker that has been killed
// cannot be asked for its history.
type recorder struct {
	source  Source
	peers   func() *http.Client
	started time.Time

	cluster sampler
	own     sampler // for the pages of v0.0.5 and earlier, which add up the brokers' own histories
}

func (r *recorder) reading() reading {
	self, _ := r.source.Brokers()
	return reading{r.source.Counters(), self, time.Since(r.started), r.cluster.length()}
}

// sample takes a sample. A broker that has just started then adopts the longest history of another.
func (r *recorder) sample(ctx context.Context) {
	now, own := time.Now(), r.reading()
	r.own.record(now, own)
	client := r.peers()
	_, brokers := r.source.Brokers()
	if client == nil {
		brokers = nil
	}
	readings, longest := []reading{own}, own.Samples+1 // another broker may be one sample ahead
	var donor []assignment.Broker
	for _, a := range peerjson.GetAll[reading](ctx, client, own.Node, brokers, countersPath) {
		if a.Err != nil || a.Value.Node != a.Broker.ID {
			continue
		}
		if readings = append(readings, a.Value); a.Value.Samples > longest {
			donor, longest = []assignment.Broker{a.Broker}, a.Value.Samples
		}
	}
	r.cluster.record(now, readings...)
	for _, a := range peerjson.GetAll[[]sample](ctx, client, own.Node, donor, samplesPath) {
		if len(a.Value) > r.cluster.length() {
			r.cluster.adopt(a.Value)
		}
	}
}
