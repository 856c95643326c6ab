package active

// This file decides which brokers are overloaded, and the next plan then sheds partitions from
// them. The goal is to relieve a broker whose load is lastingly far above the mean, and to move
// nothing for a burst. So each partition has a moving average of its load, which is called its
// weight. A broker's load is the sum of the weights of its assigned partitions, plus an average of
// the load that its reports do not attribute to a partition.

import (
	"math"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// LoadInterval is the time that one Load covers.
const LoadInterval = 10 * time.Second

const (
	// loadTimeConstant is about how long a period the moving averages cover.
	loadTimeConstant = 5 * time.Minute
	// A broker sheds once its load has been above overloadFactor times the mean for overloadedAfter.
	overloadFactor  = 1.25
	overloadedAfter = time.Minute
	// shedDelay is how long the states and standby reasons of all brokers must be unchanged, so
	// that a rolling restart sheds nothing.
	shedDelay = 2 * time.Minute
	// shedCooldown is how long a partition stays after a move for load.
	shedCooldown = 10 * time.Minute
)

// Load is a broker's traffic in the last LoadInterval, in weighted bytes a second: each append or
// fetch adds a fixed number of bytes for its CPU cost. It must not be modified once it is reported.
type Load struct {
	Total    int64
	Heaviest []PartitionLoad // the partitions that contribute most to Total
}

// PartitionLoad is one partition's share of a Load.
type PartitionLoad struct {
	Key
	Weight int64
}

// average is an exponential moving average of one sample per LoadInterval. filled is the total
// weight of the samples so far, and grows from 0 towards 1. Dividing by it keeps a young average
// from being biased towards 0.
type average struct{ value, filled float64 }

func (a *average) add(sample float64) {
	share := 1 - math.Exp(-float64(LoadInterval)/float64(loadTimeConstant))
	a.filled += share * (1 - a.filled)
	a.value += share / a.filled * (sample - a.value)
}

// partitionWeight is the average load of one partition. It follows the partition from broker to
// broker, so a move changes their loads at once.
type partitionWeight struct {
	average
	shed time.Time // when it last moved for load
}

// brokerLoad is the controller's estimate for one broker.
type brokerLoad struct {
	unlisted  average   // the load of the partitions that Load.Heaviest does not list
	total     float64   // unlisted, plus the weights of its assigned partitions
	overSince time.Time // zero unless it is overloaded
}

func (l *brokerLoad) mustShed(now time.Time) bool {
	return !l.overSince.IsZero() && now.Sub(l.overSince) >= overloadedAfter
}

// loadBeforeFailure returns the weight that a fenced broker has last reported for a partition, or
// 0. The next leader takes the heaviest partitions over first. b may be nil.
func (b *broker) loadBeforeFailure(k Key) int64 {
	if b == nil || b.State != assignment.Fenced || b.said.Load == nil {
		return 0
	}
	for _, p := range b.said.Load.Heaviest {
		if p.Key == k {
			return p.Weight
		}
	}
	return 0
}

// sampleLoads updates the averages once per LoadInterval, and reports whether a broker should shed.
// That needs a broker that has been overloaded for overloadedAfter, a load from every available
// broker, and no change among the brokers for shedDelay.
func (o *Controller) sampleLoads(a *assignment.Assignment, now time.Time) bool {
	if o.options.MinLoad <= 0 || now.Sub(o.loop.sampled) < LoadInterval {
		return false
	}
	o.loop.sampled = now
	reported, complete := o.collectLoads()
	weights := make(map[uuid.UUID][]partitionWeight, len(o.loop.weights)) // without deleted topics
	for _, t := range a.Topics() {
		if !t.HoldsName() { // it is out of service
			continue
		}
		ofTopic := make([]partitionWeight, len(t.Partitions))
		copy(ofTopic, o.loop.weights[t.ID])
		for p, row := range t.Partitions {
			ofTopic[p].add(float64(reported[Key{Topic: t.ID, Partition: int32(p)}]))
			if b := o.brokers[row.Assigned]; b != nil {
				b.load.total += ofTopic[p].value
			}
		}
		weights[t.ID] = ofTopic
	}
	o.loop.weights = weights
	overloaded := o.findOverloaded(now)
	return overloaded && complete && now.Sub(o.loop.stableSince) >= shedDelay
}

// collectLoads returns the reported weights of the partitions in each Load.Heaviest. It resets each
// broker's total to the average of its remaining, unlisted load, to which sampleLoads then adds the
// partitions. complete is false if an available broker reports no load.
func (o *Controller) collectLoads() (reported map[Key]int64, complete bool) {
	reported = map[Key]int64{}
	complete = true
	for _, b := range o.brokers {
		if !b.available() || b.said.Load == nil {
			b.load = brokerLoad{}
			if b.available() {
				complete = false
			}
			continue
		}
		unlisted := b.said.Load.Total
		for _, p := range b.said.Load.Heaviest {
			reported[p.Key] += p.Weight
			unlisted -= p.Weight
		}
		b.load.unlisted.add(float64(max(unlisted, 0)))
		b.load.total = b.load.unlisted.value
	}
	return reported, complete
}

// findOverloaded updates each broker's overSince, and reports whether one of them must shed. It
// compares only the brokers that should lead and have had no recent write errors. A broker whose
// load is at most Options.MinLoad is never overloaded.
func (o *Controller) findOverloaded(now time.Time) (found bool) {
	eligible := slices.DeleteFunc(o.eligible(assignment.DefaultVolume), func(id int32) bool { return o.brokers[id].erratic })
	mean := 0.0
	for _, id := range eligible {
		mean += o.brokers[id].load.total / float64(len(eligible))
	}
	for id, b := range o.brokers {
		// The latest report counts too, because after an idle time the average would take many
		// minutes to reach MinLoad.
		busy := b.said.Load != nil && max(int64(b.load.total), b.said.Load.Total) > o.options.MinLoad
		if !busy || b.load.total <= overloadFactor*mean || !slices.Contains(eligible, id) {
			b.load.overSince = time.Time{}
		} else if b.load.overSince.IsZero() {
			b.load.overSince = now
		}
		found = found || b.load.mustShed(now)
	}
	return found
}
