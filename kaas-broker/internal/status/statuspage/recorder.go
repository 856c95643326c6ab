package statuspage

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// keepers is how many brokers record the cluster's history. If all did, the traffic between them
// would grow with the square of their number.
const keepers = 3

// recorder samples the counters of all brokers, also without viewers: a broker that has been killed
// cannot be asked for its history.
type recorder struct {
	source  Source
	peers   func() *http.Client
	started time.Time

	cluster    sampler
	partitions partitionRates
}

func (r *recorder) reading() reading {
	self, _ := r.source.Brokers()
	return reading{r.source.Counters(), self, time.Since(r.started), r.cluster.length()}
}

// sample takes a sample. A broker that has just started then adopts the longest history of another.
func (r *recorder) sample(ctx context.Context) {
	now, own := time.Now(), r.reading()
	r.partitions.record(now, r.source.Ends())
	client := r.peers()
	_, brokers := r.source.Brokers()
	if client == nil {
		brokers = nil
	}
	if len(otherKeepers(own.Node, brokers)) == keepers {
		r.cluster.reset()
		return
	}
	readings, longest := []reading{own}, own.Samples+1 // another broker may be one sample ahead
	var donor []assignment.Broker
	for _, a := range countersMethod.CallAll(ctx, client, own.Node, brokers, peercall.None{}) {
		if a.Err != nil || a.Value.Node != a.Broker.ID {
			continue
		}
		if readings = append(readings, a.Value); a.Value.Samples > longest {
			donor, longest = []assignment.Broker{a.Broker}, a.Value.Samples
		}
	}
	r.cluster.record(now, readings...)
	for _, a := range samplesMethod.CallAll(ctx, client, own.Node, donor, peercall.None{}) {
		if len(a.Value) > r.cluster.length() {
			r.cluster.adopt(a.Value)
		}
	}
}

// otherKeepers returns the live brokers with the lowest ids, as far as those are below self.
func otherKeepers(self int32, brokers []assignment.Broker) []assignment.Broker {
	lower := slices.DeleteFunc(slices.Clone(brokers), func(b assignment.Broker) bool { return b.ID >= self || b.State == assignment.Fenced })
	return lower[:min(len(lower), keepers)]
}

// history is this broker's record of the cluster, or else the longest of a keeper.
func (r *recorder) history(ctx context.Context) History {
	self, brokers := r.source.Brokers()
	client, others := r.peers(), otherKeepers(self, brokers)
	if client == nil || len(others) < keepers {
		return r.cluster.history()
	}
	var longest sampler
	for _, a := range samplesMethod.CallAll(ctx, client, self, others, peercall.None{}) {
		if len(a.Value) > longest.length() {
			longest.adopt(a.Value)
		}
	}
	return longest.history()
}
