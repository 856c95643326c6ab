package main

import (
	"math"
	"slices"
)

// figure is one number of a measurement.
type figure func(*measurement) float64

func p50(m *measurement) float64     { return m.P50 }
func p99(m *measurement) float64     { return m.P99 }
func seconds(m *measurement) float64 { return m.Seconds }

func consumerP50(m *measurement) float64 { return m.ConsumerP50 }
func consumerP99(m *measurement) float64 { return m.ConsumerP99 }
func floor(m *measurement) float64       { return m.Floor }

func recordsPerSecond(m *measurement) float64 { return float64(m.Records) / m.Seconds }

// shareOfLimit compares the rate of kafka-producer-perf-test with its limit: all of its in-flight
// batches once per floor latency.
func shareOfLimit(m *measurement) float64 {
	return recordsPerSecond(m) / (perfTestInFlight * 1000 / m.Floor)
}

func quotient(dividend, divisor figure) figure {
	return func(m *measurement) float64 { return dividend(m) / divisor(m) }
}

func waitingSeconds(m *measurement) float64 { return m.WaitingSeconds }

func callsPerRecord(m *measurement) float64 { return float64(m.Calls["all"]) / float64(m.Records) }

// amplification is the bytes written to the file server for each byte of a record's value.
func amplification(m *measurement) float64 { return float64(m.WrittenBytes) / float64(m.RecordBytes) }

// filerTarget is a limit for one figure of one measurement.
type filerTarget struct {
	workload, server string
	what             string
	figure           figure
	limit            float64
	// lower says that the figure must reach the limit, not stay below it.
	lower bool
	// With a reference, limit is a multiple of the same figure of that workload and server.
	refWorkload, refServer string
	slack                  float64 // is added to that multiple
	// trimmed demands a run in which each journal was trimmed.
	trimmed bool
	// client demands a run with this one among -clients.
	client string
}

func filerTargets() []filerTarget {
	perSecond := (*measurement).callsPerSecond
	return append([]filerTarget{
		{workload: workOne, server: nameKaas, what: "p50 : floor", figure: quotient(p50, floor), limit: 1.25},
		{workload: workMany, server: nameKaas, what: "p50 : floor", figure: quotient(p50, floor), limit: 1.5},
		{workload: workMany, server: nameKaas, what: "p99 : floor", figure: quotient(p99, floor), limit: 3},
		{workload: workJava, server: nameKaas, what: "share of the limit", figure: shareOfLimit, limit: 0.85, lower: true},
		{workload: workTail, server: nameKaas, what: "p50, consumer : acknowledgment", figure: quotient(consumerP50, p50), limit: 1.25},
		{workload: workTail, server: nameKaas, what: "p99, consumer : acknowledgment", figure: quotient(consumerP99, p99), limit: 1.25},
		{workload: workBusy, server: nameKaas, what: "p50, ms", figure: p50, limit: 100},
		{workload: workOne, server: nameKaas, what: "calls/s", figure: perSecond, limit: 1800},
		{workload: workMany, server: nameKaas, what: "calls/s", figure: perSecond, limit: 1800, trimmed: true},
		{workload: workBusy, server: nameKaas, what: "calls/s", figure: perSecond, limit: 1800, trimmed: true},
		{workload: workOne, server: nameKaasInterval, what: "calls/s", figure: perSecond, limit: 600},
		{workload: workMany, server: nameKaasInterval, what: "calls/s", figure: perSecond, limit: 600, trimmed: true},
		{workload: workBusy, server: nameKaasInterval, what: "calls/s", figure: perSecond, limit: 600, trimmed: true},
		{workload: workIdle, server: nameKaas, what: "calls/s", figure: perSecond, limit: 60},
		{workload: workSparse, server: nameKaas, what: "calls per record", figure: callsPerRecord, limit: 2.5},
		{workload: workFailover, server: nameKaas, what: "all led again, s", figure: seconds, limit: 4},
		{workload: workFailover, server: nameKaas, what: "partitions with a waiting request, s", figure: waitingSeconds, limit: 1.5},
		{workload: workCreate, server: nameKaas, what: "s", figure: seconds, limit: 8},
		{workload: workLocal, server: nameKaas, what: "p50, ms", figure: p50, limit: 1, refWorkload: workLocal, refServer: nameKafkaCache},
		{workload: workSaturate, server: nameKaas, what: "bytes written per record byte", figure: amplification, limit: 1.1},
		{
			workload: workSaturateSlow, server: nameKaas, what: "records/s", figure: recordsPerSecond, limit: 0.95, lower: true,
			refWorkload: workSaturateSlow, refServer: nameBaseline,
		},
	}, slices.Concat(crashTargets(), overloadTargets())...)
}

// judge returns the measured figure, the limit and the verdict, as the table shows them.
func (t filerTarget) judge(r *filerReport) (value, limit, verdict string) {
	bound, limit := t.limit, "≤ "+number(t.limit)
	if t.lower {
		limit = "≥ " + number(t.limit)
	}
	if t.refWorkload != "" {
		bound, limit = math.NaN(), limit+" x `"+t.refWorkload+"` of "+t.refServer
		if t.slack != 0 {
			limit += " + " + number(t.slack)
		}
		if reference, ok := r.median(t.refWorkload, t.refServer, t.figure); ok {
			bound = t.limit*reference + t.slack
			limit += " = " + number(bound)
		}
	}
	measured, ok := r.median(t.workload, t.server, t.figure)
	if waited, _ := r.median(t.workload, t.server, producerWait(t.client)); !ok || t.client != "" && waited == 0 {
		return absent, limit, "not measured"
	}
	untrimmed, _ := r.median(t.workload, t.server, func(m *measurement) float64 { return float64(m.Journals - m.Trimmed) })
	switch {
	case math.IsNaN(bound):
		verdict = "not measured"
	case t.lower && measured >= bound, !t.lower && measured <= bound:
		verdict = "met"
		if t.trimmed && untrimmed > 0 {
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
