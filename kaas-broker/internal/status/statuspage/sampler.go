package statuspage

import (
	"maps"
	"math"
	"slices"
	"sync"
	"time"
)

// reading is one broker's counters at one moment. Brokers exchange it like a Part.
type reading struct {
	Counters
	Node    int32
	Uptime  time.Duration
	Samples int // the length of its history of the cluster
}

// sample is the growth of all brokers' counters in one interval. Brokers exchange it like a Part.
type sample struct {
	Counters
	Brokers map[int32]Traffic
	Elapsed time.Duration
}

func (s *sample) rate(count int64) float64 { return perSecond(count, s.Elapsed) }

func perSecond(count int64, elapsed time.Duration) float64 {
	return math.Round(100*float64(count)/elapsed.Seconds()) / 100
}

// add adds one of several equal shares of a broker's growth.
func (s *sample) add(node int32, grown Counters, shares int64) {
	for name, t := range grown.Topics {
		t = Traffic{t.Records / shares, t.BytesIn / shares, t.BytesOut / shares}
		s.Topics[name], s.Brokers[node] = s.Topics[name].plus(t), s.Brokers[node].plus(t)
	}
	for name, v := range grown.Volumes {
		sum := s.Volumes[name]
		s.Volumes[name] = Syncs{sum.Count + v.Count/shares, sum.Took + v.Took/time.Duration(shares)}
	}
	for name, calls := range grown.Calls {
		s.Calls[name] += calls / shares
	}
}

// baseline is a broker's last reading.
type baseline struct {
	Counters
	takenAt time.Time
	round   int
}

// sampler keeps the recent samples. A broker that stops adds nothing to later samples, and stays in
// the earlier ones. It is safe for concurrent use.
type sampler struct {
	mu        sync.Mutex
	baselines map[int32]baseline
	takenAt   time.Time
	round     int
	samples   []sample
}

// record takes a sample. The first call only sets the baselines.
func (s *sampler) record(now time.Time, readings ...reading) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.round++; s.baselines == nil {
		s.baselines = map[int32]baseline{}
	} else if now.After(s.takenAt) {
		if len(s.samples) >= samplesKept {
			s.samples = slices.Delete(s.samples, 0, 1)
		}
		s.samples = append(s.samples, sample{newCounters(), map[int32]Traffic{}, now.Sub(s.takenAt)})
		for _, r := range readings {
			s.count(now, r)
		}
	}
	for _, r := range readings {
		s.baselines[r.Node] = baseline{r.Counters, now, s.round}
	}
	maps.DeleteFunc(s.baselines, func(_ int32, b baseline) bool { return s.round-b.round >= samplesKept })
	s.takenAt = now
}

// count adds a broker's growth to the samples since its last reading, so that an answer that was
// missed leaves neither a dip nor a peak.
func (s *sampler) count(now time.Time, r reading) {
	since, known := s.baselines[r.Node]
	if !known || r.Uptime < now.Sub(since.takenAt) {
		if r.Uptime > now.Sub(s.takenAt) {
			return // it is not known when this process did what it has counted
		}
		since = baseline{round: s.round - 1}
	}
	grown, shares := growth(since.Counters, r.Counters), s.round-since.round
	for i := max(len(s.samples)-shares, 0); i < len(s.samples); i++ {
		s.samples[i].add(r.Node, grown, int64(shares))
	}
}

func newCounters() Counters {
	return Counters{Topics: map[string]Traffic{}, Volumes: map[string]Syncs{}, Calls: map[string]int64{}}
}

// growth leaves out counters that have not changed. One that has shrunk has restarted from zero.
func growth(before, after Counters) Counters {
	grown := newCounters()
	for name, calls := range after.Calls { // these never restart
		grown.Calls[name] = calls - before.Calls[name]
	}
	for name, t := range after.Topics {
		if b := before.Topics[name]; t.Records >= b.Records && t.BytesIn >= b.BytesIn && t.BytesOut >= b.BytesOut {
			t = Traffic{t.Records - b.Records, t.BytesIn - b.BytesIn, t.BytesOut - b.BytesOut}
		}
		if t != (Traffic{}) {
			grown.Topics[name] = t
		}
	}
	for name, v := range after.Volumes {
		if b := before.Volumes[name]; v.Count >= b.Count && v.Took >= b.Took {
			v = Syncs{v.Count - b.Count, v.Took - b.Took}
		}
		if v != (Syncs{}) {
			grown.Volumes[name] = v
		}
	}
	return grown
}

func (s *sampler) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.baselines, s.samples = nil, nil
}

func (s *sampler) length() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.samples)
}

// copySamples is for another broker's adopt. It copies the maps, to which late answers are added.
func (s *sampler) copySamples() []sample {
	s.mu.Lock()
	defer s.mu.Unlock()
	copied := make([]sample, len(s.samples))
	for i, one := range s.samples {
		counters := Counters{Topics: maps.Clone(one.Topics), Volumes: maps.Clone(one.Volumes), Calls: maps.Clone(one.Calls)}
		copied[i] = sample{counters, maps.Clone(one.Brokers), one.Elapsed}
	}
	return copied
}

// adopt replaces the samples with those of another broker, unless they are malformed.
func (s *sampler) adopt(samples []sample) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.ContainsFunc(samples, func(one sample) bool {
		return one.Topics == nil || one.Volumes == nil || one.Calls == nil || one.Brokers == nil || one.Elapsed <= 0
	}) {
		s.samples = samples[max(len(samples)-samplesKept, 0):]
	}
}

func (s *sampler) history() History {
	s.mu.Lock()
	defer s.mu.Unlock()
	series := func() Series { return make(Series, len(s.samples)) }
	h := History{
		Records: series(), BytesIn: series(), BytesOut: series(), Volumes: map[string]SyncHistory{}, Calls: map[string]float64{},
		Topics:  ratesOf(s.samples, func(one sample) map[string]Traffic { return one.Topics }),
		brokers: ratesOf(s.samples, func(one sample) map[int32]Traffic { return one.Brokers }),
	}
	for i, one := range s.samples {
		var total Traffic
		for _, t := range one.Brokers {
			total = total.plus(t)
		}
		h.Records[i], h.BytesIn[i], h.BytesOut[i] = one.rate(total.Records), one.rate(total.BytesIn), one.rate(total.BytesOut)
		clear(h.Calls)
		for name, calls := range one.Calls {
			h.Calls[name] = one.rate(calls)
		}
		for name, v := range one.Volumes {
			if _, known := h.Volumes[name]; !known {
				h.Volumes[name] = SyncHistory{series(), series()}
			}
			h.Volumes[name].Count[i], h.Volumes[name].Ms[i] = float64(v.Count), float64(v.Took)/float64(time.Millisecond)
		}
	}
	return h
}

// ratesOf computes the rates of each topic, or of each broker, that has had traffic.
func ratesOf[K comparable](samples []sample, traffic func(sample) map[K]Traffic) map[K]TopicRates {
	all := map[K]TopicRates{}
	for i, one := range samples {
		for key, t := range traffic(one) {
			rates, known := all[key]
			if !known {
				rates.BytesIn = make(Series, len(samples))
			}
			rates.BytesIn[i] = one.rate(t.BytesIn)
			if i == len(samples)-1 {
				rates.Records, rates.BytesOut = one.rate(t.Records), one.rate(t.BytesOut)
			}
			all[key] = rates
		}
	}
	return all
}
