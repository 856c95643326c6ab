package main

import (
	"context"
	"errors"
	"os"
	"strconv"
	"strings"
	"time"
)

// measurement is one workload on one server.
type measurement struct {
	Workload string  `json:"workload"`
	Server   string  `json:"server"`
	Seconds  float64 `json:"seconds"`
	// Records were acknowledged in that time, with values of RecordBytes in all.
	Records     int64 `json:"records,omitempty"`
	RecordBytes int64 `json:"record_bytes,omitempty"`
	// Partitions were created or taken over.
	Partitions int     `json:"partitions,omitempty"`
	P50        float64 `json:"p50_ms,omitempty"`
	P99        float64 `json:"p99_ms,omitempty"`
	// ConsumerP50 and ConsumerP99 end when the consumer has the record, P50 and P99 when the
	// producer has the acknowledgment.
	ConsumerP50 float64 `json:"consumer_p50_ms,omitempty"`
	ConsumerP99 float64 `json:"consumer_p99_ms,omitempty"`
	// Floor is the p50 of a trickle on the same brokers.
	Floor float64 `json:"floor_ms,omitempty"`
	// WaitingSeconds is the failover time of partitions with a waiting request.
	WaitingSeconds float64 `json:"waiting_seconds,omitempty"`
	// Waits are those of each client after a crash.
	Waits map[string]longestWaits `json:"longest_waits_s,omitempty"`
	// Refreshes are those of the busy cluster's connected clients.
	Refreshes *refreshFigures `json:"metadata_refreshes,omitempty"`
	// LoadCalls is how many of the calls during a failover the clients would have caused without it.
	LoadCalls float64 `json:"load_calls,omitempty"`
	// Calls are by kind, with "all"; nil on the local disk.
	Calls        map[string]int64 `json:"calls,omitempty"`
	WrittenBytes int64            `json:"written_bytes,omitempty"`
	ReadBytes    []int64          `json:"read_bytes,omitempty"` // by mount
	Journals     int              `json:"journals,omitempty"`
	Trimmed      int              `json:"journals_trimmed,omitempty"`
	// Cores is the processor time per second of "brokers", "filer" and "client".
	Cores map[string]float64 `json:"cores"`
	// PeakBytes is the highest resident memory of a broker since it started.
	PeakBytes int64 `json:"peak_bytes"`
	// StoredBytes is how much the disk usage of all brokers has grown.
	StoredBytes int64 `json:"stored_bytes,omitempty"`
	// Overload is set by the workloads on a saturated file server.
	Overload *overloadFigures `json:"overload,omitempty"`
}

func (m *measurement) callsPerSecond() float64 { return float64(m.Calls["all"]) / m.Seconds }

func p50AndP99(latencies []time.Duration) (p50, p99 float64) {
	return milliseconds(percentile(latencies, 0.50)), milliseconds(percentile(latencies, 0.99))
}

// reading is the state of all counters at one time.
type reading struct {
	at    time.Time
	calls map[string]int64
	cpu   map[int]time.Duration // by process id
}

// processes are the running processes of a testbed, with the name of their part.
func (b *testbed) processes() map[int]string {
	parts := map[int]string{os.Getpid(): "client"}
	if b.filer != nil {
		parts[b.filer.command.Process.Pid] = "filer"
	}
	for _, s := range b.cluster.brokers {
		if s.running {
			parts[s.number] = "brokers"
		}
	}
	return parts
}

func (b *testbed) read() (r reading, err error) {
	r = reading{at: time.Now(), cpu: map[int]time.Duration{}}
	for pid := range b.processes() {
		if r.cpu[pid], err = cpuTime(pid); err != nil {
			return r, err
		}
	}
	if b.filer != nil {
		r.calls, err = b.filer.totals()
	}
	return r, err
}

// measure runs work, and fills in what it cost.
func (b *testbed) measure(ctx context.Context, m *measurement, work func() error) error {
	profiled := b.profile(ctx, m.Workload)
	before, err := b.read()
	if err == nil {
		err = work()
	}
	after, readErr := b.read()
	if err := errors.Join(err, readErr, profiled()); err != nil {
		return err
	}
	m.Seconds = after.at.Sub(before.at).Seconds()
	m.Cores = map[string]float64{}
	for pid, part := range b.processes() {
		m.Cores[part] += (after.cpu[pid] - before.cpu[pid]).Seconds() / m.Seconds
	}
	for _, s := range b.cluster.brokers {
		s.notePeak()
		m.PeakBytes = max(m.PeakBytes, s.peak)
	}
	if b.filer == nil {
		return nil
	}
	m.WrittenBytes = after.calls["bytes"] - before.calls["bytes"]
	m.ReadBytes = make([]int64, len(b.filer.mounts))
	for i := range m.ReadBytes {
		total := "read_bytes." + strconv.Itoa(i+1)
		m.ReadBytes[i] = after.calls[total] - before.calls[total]
	}
	m.Calls = map[string]int64{"all": 0}
	for kind, total := range after.calls {
		if made := total - before.calls[kind]; made > 0 && !strings.Contains(kind, "bytes") {
			m.Calls[kind] = made
		}
	}
	return nil
}
