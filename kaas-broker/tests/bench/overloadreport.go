package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

func readMegabytes(m *measurement) (all float64) {
	for _, bytes := range m.ReadBytes {
		all += float64(bytes) / 1e6
	}
	return all
}

// producersShare is the part of the bandwidth that acknowledged values took.
func producersShare(m *measurement) float64 { return recordMegabytes(m) / m.Overload.Speed }

func (m *measurement) overloadTime() string {
	if m.Overload.Unfinished {
		return "over " + number(m.Seconds)
	}
	return number(m.Seconds)
}

// overloadTable has a line for each run, because a median would hide an incident.
func (r *filerReport) overloadTable() *table {
	t := newTable("workload", "server", "MB/s", "s", "MB read", "MB written", "producers' share", "fences", "elections", "standbys",
		"heartbeat timeouts", "small producer: p99, s", "longest, s", "longest transaction, s", "client errors")
	for _, m := range r.Measurements {
		o := m.Overload
		if o == nil {
			continue
		}
		t.add("`"+m.Workload+"`", m.Server, fmt.Sprint(o.Speed), m.overloadTime(), number(readMegabytes(m)), number(float64(m.WrittenBytes)/1e6),
			fmt.Sprintf("%.2f", producersShare(m)), strconv.Itoa(o.Fences), strconv.Itoa(o.Elections), strconv.Itoa(o.Standbys),
			strconv.Itoa(o.HeartbeatTimeouts), number(m.P99/1000), number(o.LongestWait), number(o.LongestTransaction), strconv.Itoa(o.ClientErrors))
	}
	return t
}

func overloadTargets() (targets []filerTarget) {
	add := func(t filerTarget, workloads string) {
		for workload := range strings.FieldsSeq(workloads) {
			own := t
			if own.workload, own.server = workload, nameKaas; t.refServer == nameBaseline {
				own.refWorkload = workload
			}
			targets = append(targets, own)
		}
	}
	blamed := func(m *measurement) float64 {
		return float64(m.Overload.Fences + m.Overload.Elections + m.Overload.Standbys)
	}
	failures := func(m *measurement) float64 {
		if m.Overload.Unfinished {
			return float64(m.Overload.ClientErrors + 1)
		}
		return float64(m.Overload.ClientErrors)
	}
	for _, o := range overloads() {
		add(filerTarget{what: "fences, elections and standbys", figure: blamed}, o.name)
		add(filerTarget{what: "client errors, and unfinished work", figure: failures}, o.name)
	}
	copies := func(m *measurement) float64 { return float64(m.WrittenBytes) / float64(m.Overload.BulkBytes) }
	longest := func(m *measurement) float64 { return m.Overload.LongestWait }
	// A compaction reads the topic twice, and writes it once.
	cleanerRate := func(m *measurement) float64 { return 3 * float64(m.Overload.BulkBytes) / (1 << 20) / m.Seconds }
	moved := func(m *measurement) float64 { return readMegabytes(m) + float64(m.WrittenBytes-m.RecordBytes)/1e6 }
	callsBefore := func(m *measurement) float64 { return m.Overload.CallsBefore }
	scanned := func(m *measurement) float64 { return float64(slices.Max(m.ReadBytes)) / (1 << 20) }
	timeouts := func(m *measurement) float64 { return float64(m.Overload.HeartbeatTimeouts) }
	left := func(m *measurement) float64 { return m.Overload.LeftSeconds }
	starved := func(m *measurement) float64 { return m.Overload.LongestHuge / m.Overload.FloodRequest }
	add(filerTarget{what: "slowest huge batch : the flood's median request", figure: starved, limit: 3}, workFloodMixed)
	add(filerTarget{what: "times written", figure: copies, limit: 1.1}, "compaction-100")
	add(filerTarget{what: "small producer's longest wait, s", figure: longest, limit: 1}, "compaction-100")
	add(filerTarget{what: "small producer's p99, ms", figure: p99, limit: 2000}, "compaction compaction-5 move upload")
	add(filerTarget{what: "MiB/s, at most", figure: cleanerRate, limit: 2.4}, "cleaner-limit")
	add(filerTarget{what: "MiB/s, at least", figure: cleanerRate, limit: 1.6, lower: true}, "cleaner-limit")
	add(filerTarget{what: "s", figure: seconds, limit: 1, refServer: nameBaseline}, "cleaner-drain")
	add(filerTarget{what: "s", figure: seconds, limit: 2, refWorkload: "kill-short", refServer: nameKaas}, "kill-long")
	add(filerTarget{what: "s", figure: seconds, limit: 1, slack: 1, refWorkload: "kill-long", refServer: nameKaas}, "kill-controller")
	add(filerTarget{what: "MB that the failover moved", figure: moved, limit: 0.15, refServer: nameBaseline}, "kill-large")
	add(filerTarget{what: "calls/s before", figure: callsBefore, limit: 1.5, refServer: nameBaseline}, "kill-large")
	add(filerTarget{what: "MiB that a survivor read", figure: scanned, limit: 40}, "kill-small")
	add(filerTarget{what: "heartbeat timeouts", figure: timeouts}, "flood flood-5")
	add(filerTarget{what: "producers' share", figure: producersShare, limit: 0.85, lower: true}, "flood flood-5")
	add(filerTarget{what: "the broker is left, s", figure: left, limit: 1, slack: 1, refServer: nameBaseline}, "flood-hang")
	add(filerTarget{what: "s", figure: seconds, limit: 15}, "flood-controller")
	add(filerTarget{what: "s", figure: seconds, limit: 35}, "flood-controller-5")
	add(filerTarget{what: "s", figure: seconds, limit: 120}, workHandshakes)
	return targets
}
