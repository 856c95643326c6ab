package statuspage

import (
	"slices"
	"time"
)

// The charts show five minutes.
const (
	sampleInterval = 5 * time.Second
	samplesKept    = 60
)

// Series has one value for each sample, the newest last. Series are aligned at their ends, so the
// brokers' clocks need not agree.
type Series []float64

// plus returns the sum of two series, and changes neither.
func (s Series) plus(other Series) Series {
	if len(s) < len(other) {
		s, other = other, s
	}
	if len(other) == 0 {
		return s
	}
	sum := slices.Clone(s)
	for i, value := range other {
		sum[len(s)-len(other)+i] += value
	}
	return sum
}

func (s Series) last() float64 {
	if len(s) == 0 {
		return 0
	}
	return s[len(s)-1]
}

// History is the recent activity of one broker, or of several. Traffic is per second.
type History struct {
	Records  Series                 `json:"records"`
	BytesIn  Series                 `json:"bytes_in"`
	BytesOut Series                 `json:"bytes_out"`
	Topics   map[string]TopicRates  `json:"topics"` // without idle topics
	Volumes  map[string]SyncHistory `json:"volumes"`
	Calls    map[string]float64     `json:"calls"` // by volume, in the last sample

	brokers map[int32]TopicRates // each broker's total
}

// TopicRates has a series for only one rate, which keeps the parts of busy brokers small.
type TopicRates struct {
	Records  float64 `json:"records"`
	BytesOut float64 `json:"bytes_out"`
	BytesIn  Series  `json:"bytes_in"`
}

// SyncHistory has the number of syncs in each sample, and their total duration.
type SyncHistory struct {
	Count Series `json:"count"`
	Ms    Series `json:"ms"`
}

func (h SyncHistory) plus(other SyncHistory) SyncHistory {
	return SyncHistory{h.Count.plus(other.Count), h.Ms.plus(other.Ms)}
}

// meanMs is the mean sync latency of each sample, and 0 for a sample without syncs.
func (h SyncHistory) meanMs() Series {
	mean := make(Series, min(len(h.Count), len(h.Ms)))
	for i := range mean {
		if h.Count[i] > 0 {
			mean[i] = h.Ms[i] / h.Count[i]
		}
	}
	return mean
}
