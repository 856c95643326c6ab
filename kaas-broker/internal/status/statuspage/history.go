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

// Series has one value for each sample, the newest last.
type Series []float64

// plus returns the sum of two series, and changes neither. They have the same length, or s is empty.
func (s Series) plus(other Series) Series {
	sum := slices.Clone(other)
	for i, value := range s {
		sum[i] += value
	}
	return sum
}

func (s Series) last() float64 {
	if len(s) == 0 {
		return 0
	}
	return s[len(s)-1]
}

// History is the recent activity of the cluster. Traffic is per second.
type History struct {
	Records  Series
	BytesIn  Series
	BytesOut Series
	Topics   map[string]TopicRates // without idle topics
	Volumes  map[string]SyncHistory
	Calls    map[string]float64 // by volume, in the last sample

	brokers map[int32]TopicRates // each broker's total
}

// TopicRates has a series for only one rate, because the page draws no other.
type TopicRates struct {
	Records  float64
	BytesOut float64
	BytesIn  Series
}

// SyncHistory has the number of syncs in each sample, and their total duration.
type SyncHistory struct {
	Count Series
	Ms    Series
}

func (h SyncHistory) plus(other SyncHistory) SyncHistory {
	return SyncHistory{h.Count.plus(other.Count), h.Ms.plus(other.Ms)}
}

// meanMs is the mean sync latency of each sample, and 0 for a sample without syncs.
func (h SyncHistory) meanMs() Series {
	mean := make(Series, len(h.Count))
	for i := range mean {
		if h.Count[i] > 0 {
			mean[i] = h.Ms[i] / h.Count[i]
		}
	}
	return mean
}
