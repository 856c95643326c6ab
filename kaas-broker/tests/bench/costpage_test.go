package main

import (
	"fmt"
	"math"
	"testing"
)

func TestPerformancePageOfCosts(t *testing.T) {
	checkTables(t, "operate/cost.md", map[string]string{"../benchmarks/site.json": siteTable(t)})
	checkResults(t, map[string]string{
		"benchmarks/replicated.json": replicatedTable(t),
		"benchmarks/wide.json":       wideTable(t),
		"benchmarks/compressed.json": compressedTable(t),
	})
}

func compressedTable(t *testing.T) string {
	t.Helper()
	var run report
	readRun(t, "compressed.json", &run)
	page := newTable("batches", "CPU s/GB: kaas", "Kafka", "MB/s: kaas", "Kafka")
	for _, load := range eventLoads() {
		rate, cpu := load.metrics()
		page.add(load.title(),
			medianText(run.Results, nameKaas, cpu), medianText(run.Results, nameKafkaCache, cpu),
			medianText(run.Results, nameKaas, rate), medianText(run.Results, nameKafkaCache, rate))
	}
	return page.String()
}

// The metering and the example prices of Amazon EFS, as sizing.md gives them.
const (
	minDataBytes    = 32 << 10
	minRequestBytes = 4 << 10
	monthSeconds    = 30 * 24 * 3600

	dollarsPerGiBWritten = 0.07
	dollarsPerGiBRead    = 0.04
	dollarsPerMiBps      = 7.20
)

func callsOf(kinds ...string) figure {
	return func(m *measurement) (perSecond float64) {
		for _, kind := range kinds {
			perSecond += float64(m.Calls[kind]) / m.Seconds
		}
		return perSecond
	}
}

func elasticDollars(m *measurement) float64 {
	writes, reads := callsOf("write")(m), callsOf("read")(m)
	changes := callsOf("create", "setattr", "mkdir", "rmdir", "unlink", "rename")(m)
	written := max(writes*minDataBytes, float64(m.WrittenBytes)/m.Seconds) + changes*minRequestBytes
	read := reads*minDataBytes + (m.callsPerSecond()-writes-reads-changes)*minRequestBytes
	return (written*dollarsPerGiBWritten + read*dollarsPerGiBRead) * monthSeconds / (1 << 30)
}

// provisionedMiBps is twice the steady load, which leaves headroom for journal trims.
func provisionedMiBps(m *measurement) float64 {
	return math.Ceil(2 * (m.callsPerSecond()*minRequestBytes + float64(m.WrittenBytes)/m.Seconds) / (1 << 20))
}

func TestCostOnEFS(t *testing.T) {
	m := &measurement{Seconds: 10, WrittenBytes: 2e6, Calls: map[string]int64{"all": 5200, "write": 2300, "getattr": 2900}}
	// 18,193 GiB written and 2,867 GiB read in a month; 2.2 MiB/s.
	if dollars, throughput := math.Round(elasticDollars(m)), provisionedMiBps(m); dollars != 1388 || throughput != 5 {
		t.Errorf("$%v and %v MiB/s, want $1388 and 5", dollars, throughput)
	}
}

func siteTable(t *testing.T) string {
	t.Helper()
	var run filerReport
	readRun(t, "site.json", &run)
	page := newTable("`kaas.commit.interval.ms`", "0 (default)", "20", "100", "500")
	for _, line := range []titledFigure{
		{"produce latency, p50 ms", p50},
		{"writes a second", callsOf("write")},
		{"other calls a second", func(m *measurement) float64 { return m.callsPerSecond() - callsOf("write")(m) }},
		{"Elastic, $ a month", func(m *measurement) float64 { return 10 * math.Round(elasticDollars(m)/10) }},
		{"Provisioned, MiB/s", provisionedMiBps},
		{"Provisioned, $ a month", func(m *measurement) float64 { return provisionedMiBps(m) * dollarsPerMiBps }},
	} {
		cells := []string{line.title}
		for _, server := range []string{nameKaas, nameKaasInterval, nameKaasInterval + "-100", nameKaasInterval + "-500"} {
			cell := absent
			if value, measured := run.median(workSite, server, line.of); measured {
				cell = fmt.Sprintf("%.0f", value)
			}
			cells = append(cells, cell)
		}
		page.add(cells...)
	}
	return page.String()
}

func replicatedTable(t *testing.T) string {
	t.Helper()
	var run filerReport
	readRun(t, "replicated.json", &run)
	page := newTable("workload", "kaas", "Kafka", "kaas, TLS", "Kafka, TLS")
	for _, line := range []struct {
		title, workload string
		of              figure
	}{
		{"produce, MB/s", workClusterProduce, recordMegabytes},
		{"the same, CPU seconds for each GB", workClusterProduce, cpuPerGigabyte},
		{"bytes stored for each byte produced", workClusterProduce, storedPerByte},
		{"consume, MB/s", workClusterConsume, recordMegabytes},
		{"the same, CPU seconds for each GB", workClusterConsume, cpuPerGigabyte},
		{"2,000 records/s, p50 ms", workClusterSteady, p50},
		{"the same, p99 ms", workClusterSteady, p99},
		{"the same, CPU cores", workClusterSteady, brokerCores},
		{"peak memory of one broker, MB", workClusterSteady, func(m *measurement) float64 { return float64(m.PeakBytes) / 1e6 }},
	} {
		cells := []string{line.title}
		for _, workload := range []string{line.workload, line.workload + tlsSuffix} {
			for _, server := range []string{nameKaas, nameKafkaCache} {
				value, _ := run.median(workload, server, line.of)
				cells = append(cells, nonzero(value))
			}
		}
		page.add(cells...)
	}
	return page.String()
}

func wideTable(t *testing.T) string {
	t.Helper()
	var run report
	readRun(t, "wide.json", &run)
	return medianTable(run, []pageRow{
		{"requests of any size, MB/s", wideRate, higher},
		{"the same, CPU seconds for each GB", wideCPU, lower},
		{"requests of 1 MiB, MB/s", wideJavaRate, higher},
		{"the same, CPU seconds for each GB", wideJavaCPU, lower},
		{"peak memory, MB", widePeak, lower},
	}).String()
}
