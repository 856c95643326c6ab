package main

import "math"

// figure is one number of a measurement.
type figure func(*measurement) float64

func p50(m *measurement) float64     { return m.P50 }
func p99(m *measurement) float64     { return m.P99 }
func seconds(m *measurement) float64 { return m.Seconds }

func waitingSeconds(m *measurement) float64 { return m.WaitingSeconds }

func callsPerRecord(m *measurement) float64 { return float64(m.Calls["all"]) / float64(m.Records) }

// amplification is the bytes written to the file server for each byte of a record's value.
func amplification(m *measurement) float64 { return float64(m.WrittenBytes) / float64(m.RecordBytes) }

// filerTarget is an upper limit for one figure of one measurement.
type filerTarget struct {
	workload, server string
	what             string
	figure           figure
	limit            float64
	// With a reference, limit is a multiple of the same figure of that workload and server.
	refWorkload, refServer string
	// trimmed demands a run in which each journal was trimmed.
	trimmed bool
}

func filerTargets() []filerTarget {
	perSecond := (*measurement).callsPerSecond
	return []filerTarget{
		{workload: workMany, server: nameKaas, what: "p50, ms", figure: p50, limit: 1.5, refWorkload: workOne, refServer: nameKaas},
		{workload: workMany, server: nameKaas, what: "p99, ms", figure: p99, limit: 1.5, refWorkload: workOne, refServer: nameKaas},
		{workload: workBusy, server: nameKaas, what: "p50, ms", figure: p50, limit: 100},
		{workload: workMany, server: nameKaas, what: "calls/s", figure: perSecond, limit: 1800, trimmed: true},
		{workload: workBusy, server: nameKaas, what: "calls/s", figure: perSecond, limit: 1800, trimmed: true},
		{workload: workMany, server: nameKaasInterval, what: "calls/s", figure: perSecond, limit: 600, trimmed: true},
		{workload: workBusy, server: nameKaasInterval, what: "calls/s", figure: perSecond, limit: 600, trimmed: true},
		{workload: workIdle, server: nameKaas, what: "calls/s", figure: perSecond, limit: 60},
		{workload: workSparse, server: nameKaas, what: "calls per record", figure: callsPerRecord, limit: 2.5},
		{workload: workFailover, server: nameKaas, what: "all led again, s", figure: seconds, limit: 4},
		{workload: workFailover, server: nameKaas, what: "partitions with a waiting request, s", figure: waitingSeconds, limit: 1.5},
		{workload: workCreate, server: nameKaas, what: "s", figure: seconds, limit: 12},
		{workload: workLocal, server: nameKaas, what: "p50, ms", figure: p50, limit: 1, refWorkload: workLocal, refServer: nameKafkaCache},
		{workload: workSaturate, server: nameKaas, what: "bytes written per record byte", figure: amplification, limit: 1.1},
	}
}

// judge returns the measured figure, the limit and the verdict, as the table shows them.
func (t filerTarget) judge(r *filerReport) (value, limit, verdict string) {
	bound, limit := t.limit, "< "+number(t.limit)
	if t.refWorkload != "" {
		bound, limit = math.NaN(), "≤ "+number(t.limit)+" x `"+t.refWorkload+"` of "+t.refServer
		if reference := r.find(t.refWorkload, t.refServer); reference != nil {
			bound = t.limit * t.figure(reference)
			limit += " = " + number(bound)
		}
	}
	m := r.find(t.workload, t.server)
	if m == nil {
		return absent, limit, "not measured"
	}
	measured := t.figure(m)
	switch {
	case math.IsNaN(bound):
		verdict = "not measured"
	case measured < bound, measured == bound && t.refWorkload != "":
		verdict = "met"
		if t.trimmed && m.Trimmed < m.Journals {
			verdict = "too short to trim"
		}
	default:
		verdict = "**missed**"
	}
	return finite(measured), limit, verdict
}

// finite is number for a quotient whose divisor may be 0.
func finite(value float64) string {
	if math.IsNaN(value) || math.IsInf(value, 0) {
		return absent
	}
	return number(value)
}
