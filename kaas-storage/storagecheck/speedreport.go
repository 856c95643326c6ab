package storagecheck

import (
	"fmt"
	"io"
)

// speed is the result of --speed. A figure that was not measured is left out.
type speed struct {
	Produce             []latency `json:"produce,omitempty"`
	WriteMBPerSecond    float64   `json:"writeMBPerSecond,omitzero"`
	ColdReadMBPerSecond float64   `json:"coldReadMBPerSecond,omitzero"`
	CallsPerSecond      int64     `json:"callsPerSecond,omitzero"` // the most that the volume serves
	// FailoverSeconds is for failoverPartitions, scaled from FailoverPartitions if those are fewer.
	FailoverSeconds    float64 `json:"failoverSeconds,omitzero"`
	FailoverPartitions int     `json:"failoverPartitions,omitzero"`
	MaxBytes           int64   `json:"maxBytes"`   // that the measurement may store
	TwoClients         bool    `json:"twoClients"` // another client than the writer has taken over and read
	Error              string  `json:"error,omitempty"`
}

// latency is the time to the acknowledgement under one load.
type latency struct {
	Partitions       int     `json:"partitions"`
	RecordsPerSecond int     `json:"recordsPerSecond"`
	P50              float64 `json:"p50Ms"`
	P99              float64 `json:"p99Ms"`
	CallsPerSecond   int64   `json:"callsPerSecond"`
}

func (s *speed) print(out io.Writer) {
	row := func(measured bool, name, format string, arguments ...any) {
		if measured {
			fmt.Fprintf(out, "%-28s%s\n", name, fmt.Sprintf(format, arguments...))
		}
	}
	for _, l := range s.Produce {
		name := "produce, 1 partition"
		if l.Partitions > 1 {
			name = fmt.Sprintf("produce, %d partitions", l.Partitions)
		}
		row(true, name, "p50 %.1f ms, p99 %.1f ms, %d calls/s at %d records/s", l.P50, l.P99, l.CallsPerSecond, l.RecordsPerSecond)
	}
	row(s.WriteMBPerSecond > 0, "write throughput", "%.1f MB/s", s.WriteMBPerSecond)
	row(s.ColdReadMBPerSecond > 0, "cold read throughput", "%.1f MB/s", s.ColdReadMBPerSecond)
	row(s.CallsPerSecond > 0, "limit of the volume", "%d calls/s", s.CallsPerSecond)
	scaled := ""
	if s.FailoverPartitions < failoverPartitions {
		scaled = fmt.Sprintf(", scaled from %d partitions", s.FailoverPartitions)
	}
	row(s.FailoverPartitions > 0, fmt.Sprintf("failover of %d partitions", failoverPartitions), "%.1f s%s", s.FailoverSeconds, scaled)
}
