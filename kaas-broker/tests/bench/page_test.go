package main

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// docsDir is relative to this package.
const docsDir = "../../../docs"

// The tables of docs/performance.md are made from the runs in docs/benchmarks. KAAS_RECORD=1 writes
// them anew.
func TestPerformancePage(t *testing.T) {
	path := filepath.Join(docsDir, "performance.md")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	page := string(text)
	for file, want := range map[string]string{
		"local-disk.json": brokerTable(t, "local-disk.json"),
		"filer.json":      fileServerTable(t, "filer.json"),
		"kafka4.json":     protocolTable(t, "kafka4.json"),
		"glusterfs.json":  brokerTable(t, "glusterfs.json"),
	} {
		marker := "<!-- generated from benchmarks/" + file + " -->\n\n"
		place := regexp.MustCompile(regexp.QuoteMeta(marker) + `(\|.*\n)*`)
		if !place.MatchString(page) {
			t.Fatalf("the page has no %q", marker)
		}
		page = place.ReplaceAllLiteralString(page, marker+want)
	}
	if os.Getenv("KAAS_RECORD") == "1" {
		if err := os.WriteFile(path, []byte(page), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if page != string(text) {
		t.Errorf("the tables differ from docs/benchmarks; KAAS_RECORD=1 writes this:\n%s", page)
	}
}

func readRun(t *testing.T, file string, into any) {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(docsDir, "benchmarks", file))
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(raw, into); err != nil {
		t.Fatal(err)
	}
}

// direction says which of two figures is the better one.
type direction float64

const (
	higher  direction = 1
	lower   direction = -1
	neither direction = 0
)

// comparison is a table of the page. A figure of Kafka is bold where it beats that of kaas by a
// third or more. Smaller differences are within the noise of one run.
type comparison struct{ *table }

func newComparison() comparison {
	return comparison{newTable("workload", "kaas", "Kafka, fsync", "Kafka, default")}
}

func (c comparison) compare(title string, better direction, figure func(server string) (float64, bool)) {
	cells := []string{title}
	own, measured := figure(nameKaas)
	for _, server := range []string{nameKaas, nameKafkaFsync, nameKafkaCache} {
		switch value, ok := figure(server); {
		case !ok:
			cells = append(cells, absent)
		case measured && (value-own)*float64(better) > min(value, own)/3:
			cells = append(cells, "**"+number(value)+"**")
		default:
			cells = append(cells, number(value))
		}
	}
	c.add(cells...)
}

// pageRow is a line of a table of single brokers.
type pageRow struct {
	title  string
	metric metric
	better direction
}

func medianTable(run report, rows []pageRow) string {
	c := newComparison()
	for _, line := range rows {
		c.compare(line.title, line.better, func(server string) (float64, bool) { return run.Results.median(server, line.metric) })
	}
	return c.String()
}

func brokerTable(t *testing.T, file string) string {
	t.Helper()
	var run report
	readRun(t, file, &run)
	return medianTable(run, []pageRow{
		{"produce, 1 partition, MB/s", produceOne, higher},
		{"produce, 8 partitions, MB/s", produceEight, higher},
		{"consume, MB/s", fetchClient, higher},
		{"fetch, one connection, MB/s", fetchBare, higher},
		{"single records, p50 ms", singleP50, lower},
		{"2,000 records/s, p50 ms", offeredP50, lower},
		{"2,000 records/s, p99 ms", offeredP99, lower},
		{"end-to-end, p99 ms", endToEndP99, lower},
		{"offset commits/s", commitRate, higher},
		{"transactions/s", transactionRate, higher},
		{"create 100 topics, s", changesCreate, lower},
		{"create 5,000 partitions, s", changesWide, lower},
		{"crash recovery, s", recovery, lower},
		{"peak memory, MB", peakMemory, lower},
	})
}

// protocolTable has only dashes as long as no run is published.
func protocolTable(t *testing.T, file string) string {
	t.Helper()
	var run report
	if _, err := os.Stat(filepath.Join(docsDir, "benchmarks", file)); !errors.Is(err, fs.ErrNotExist) {
		readRun(t, file, &run)
	}
	return medianTable(run, []pageRow{
		{"group settles after a join, ms", settleJoin, lower},
		{"group settles after a leave, ms", settleLeave, lower},
		{"heartbeat, p50 ms", heartbeatP50, lower},
		{"heartbeat, p99 ms", heartbeatP99, lower},
		{"broker CPU, % of a core", heartbeatCPU, lower},
		{"transaction, first protocol, ms", firstProtocol, lower},
		{"transaction, second protocol, ms", secondProtocol, lower},
		{"second : first protocol", protocolRatio, neither},
	})
}

func fileServerTable(t *testing.T, file string) string {
	t.Helper()
	var run filerReport
	readRun(t, file, &run)
	p50 := func(m *measurement) float64 { return m.P50 }
	p99 := func(m *measurement) float64 { return m.P99 }
	seconds := func(m *measurement) float64 { return m.Seconds }
	c := newComparison()
	for _, line := range []struct {
		title, workload string
		figure          func(*measurement) float64
		better          direction
	}{
		{"1 partition, 2,000 records/s, p50 ms", "one", p50, lower},
		{"300 partitions, 2,000 records/s, p50 ms", "many", p50, lower},
		{"the same, p99 ms", "many", p99, lower},
		{"the same, file calls/s", "many", (*measurement).callsPerSecond, lower},
		{"1,000 partitions, 100 records/s, p50 ms", "sparse", p50, lower},
		{"1,000 partitions, 10,000 records/s, p50 ms", "busy", p50, lower},
		{"1,000 idle partitions, file calls/s", "idle", (*measurement).callsPerSecond, lower},
		{"produce, 16 partitions, MB/s", "saturate", func(m *measurement) float64 { return float64(m.RecordBytes) / 1e6 / m.Seconds }, higher},
		{"create 1,000 partitions, s", "create", seconds, lower},
		{"failover of 334 partitions, s", "failover", seconds, lower},
	} {
		c.compare(line.title, line.better, func(server string) (float64, bool) {
			m := run.find(line.workload, server)
			if m == nil {
				return 0, false
			}
			return line.figure(m), true
		})
	}
	return c.String()
}
