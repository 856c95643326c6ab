package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// docsDir is relative to this package.
const docsDir = "../../../docs"

// The tables of docs/performance.md and of the README are made from the runs in docs/benchmarks.
// `make generate` writes them anew.
func TestPerformancePage(t *testing.T) {
	var backlog backlogReport
	readRun(t, "backlog.json", &backlog)
	checkResults(t, map[string]string{
		"benchmarks/local-disk.json":   brokerTable(t, "local-disk.json").String(),
		"benchmarks/filer.json":        fileServerTable(t, "filer.json"),
		"benchmarks/filer-limits.json": fileServerTable(t, "filer-limits.json"),
		"benchmarks/glusterfs.json":    brokerTable(t, "glusterfs.json").String(),
		"benchmarks/backlog.json":      backlog.table(false),
	})
	checkTables(t, "performance.md", map[string]string{"benchmarks": "All timed tables were measured at " + strings.Join(origins(t), ", or at ") + ".\n"})
	checkTables(t, "../README.md", map[string]string{"docs/benchmarks": readmeTable(t)})
}

func TestPerformancePageOfFailovers(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(docsDir, "benchmarks", "failover*.json"))
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		var run filerReport
		readRun(t, filepath.Base(file), &run)
		checkResults(t, map[string]string{"benchmarks/" + filepath.Base(file): run.waitsTable(nameKaas, nameKafkaCache).String()})
	}
}

// A reader may compare the tables with one another, so all share one commit and one processor.
func TestPublishedRunsHaveOneOrigin(t *testing.T) {
	if found := origins(t); len(found) != 1 {
		t.Errorf("docs/benchmarks has runs of %q; publish.sh without arguments measures them all", found)
	}
}

// checkResults is checkTables for docs/performance.md, where a line below each table links its data.
func checkResults(t *testing.T, tables map[string]string) {
	t.Helper()
	for source := range tables {
		tables[source] += fmt.Sprintf("\nData: [%s](%s).\n", filepath.Base(source), source)
	}
	checkTables(t, "performance.md", tables)
}

// origins lists the commits and processors of the published runs.
func origins(t *testing.T) (found []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(docsDir, "benchmarks", "*.json"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		var run struct{ Machine machine }
		readRun(t, filepath.Base(file), &run)
		origin := fmt.Sprintf("commit `%.8s` on an %s", run.Machine.Commit, strings.ReplaceAll(run.Machine.Processor, "(R)", ""))
		if !slices.Contains(found, origin) {
			found = append(found, origin)
		}
	}
	return found
}

// checkTables compares the tables of a page, which are given by their source. With KAAS_RECORD=1 it
// writes them.
func checkTables(t *testing.T, name string, tables map[string]string) {
	t.Helper()
	path := filepath.Join(docsDir, name)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	page := string(text)
	for source, want := range tables {
		marker := "<!-- generated from " + source + " -->\n"
		place := regexp.MustCompile(regexp.QuoteMeta(marker) + `(\n(\|.*\n)+)?(\n(Data:|All timed tables) .*\n)?`)
		if !place.MatchString(page) {
			t.Fatalf("%s has no %q", name, marker)
		}
		page = place.ReplaceAllLiteralString(page, marker+"\n"+want)
	}
	if os.Getenv("KAAS_RECORD") == "1" {
		if err := os.WriteFile(path, []byte(page), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if page != string(text) {
		t.Errorf("the tables of %s differ from docs/benchmarks; make generate writes this:\n%s", name, page)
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
	c.compareIn("", title, better, figure)
}

// compareIn writes the unit after each figure.
func (c comparison) compareIn(unit, title string, better direction, figure func(server string) (float64, bool)) {
	cells := []string{title}
	own, measured := figure(nameKaas)
	for _, server := range []string{nameKaas, nameKafkaFsync, nameKafkaCache} {
		switch value, ok := figure(server); {
		case !ok:
			cells = append(cells, absent)
		case measured && (value-own)*float64(better) > min(value, own)/3:
			cells = append(cells, "**"+number(value)+unit+"**")
		default:
			cells = append(cells, number(value)+unit)
		}
	}
	c.add(cells...)
}

// compareIfMeasured leaves out a line that the published run does not have.
func (c comparison) compareIfMeasured(title string, better direction, figure func(server string) (float64, bool)) {
	if _, measured := figure(nameKaas); measured {
		c.compare(title, better, figure)
	}
}

// pageRow is a line of a table of single brokers.
type pageRow struct {
	title  string
	metric metric
	better direction
}

func medianTable(run report, rows []pageRow) comparison {
	c := newComparison()
	for _, line := range rows {
		c.compareIfMeasured(line.title, line.better, medianOf(run, line.metric))
	}
	return c
}

func medianOf(run report, m metric) func(string) (float64, bool) {
	return func(server string) (float64, bool) { return run.Results.median(server, m) }
}

func brokerTable(t *testing.T, file string) comparison {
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
		{"the same, maximum ms", offeredMax, lower},
		{"that load's syncs without a broker, p99 ms", bareP99, neither},
		{"the same, maximum ms", bareMax, neither},
		{"end-to-end, p99 ms", endToEndP99, lower},
		{"offset commits/s", commitRate, higher},
		{"1,000 groups commit each second, p50 ms", steadyP50, lower},
		{"transactions/s", transactionRate, higher},
		{"crash recovery, s", recovery, lower},
		{"peak memory, MB", peakMemory, lower},
	})
}

func fileServerTable(t *testing.T, file string) string {
	t.Helper()
	var run filerReport
	readRun(t, file, &run)
	c := newComparison()
	for _, line := range []struct {
		title, workload string
		figure          func(*measurement) float64
		better          direction
	}{
		{"floor: 1 partition, 25 records/s, p50 ms", "one", floor, lower},
		{"1 partition, 2,000 records/s, p50 ms", "one", p50, lower},
		{"the same, as a multiple of the floor", "one", quotient(p50, floor), neither},
		{"the same, end-to-end p50 ms", "one", consumerP50, lower},
		{"the same, file calls/s", "one", (*measurement).callsPerSecond, lower},
		{"300 partitions, 2,000 records/s, p50 ms", "many", p50, lower},
		{"the same, as a multiple of the floor", "many", quotient(p50, floor), neither},
		{"the same, p99 ms", "many", p99, lower},
		{"the same, end-to-end p50 ms", "many", consumerP50, lower},
		{"the same, end-to-end p99 ms", "many", consumerP99, lower},
		{"the same, file calls/s", "many", (*measurement).callsPerSecond, lower},
		{"1,000 partitions, 100 records/s, p50 ms", "sparse", p50, lower},
		{"1,000 idle partitions, file calls/s", "idle", (*measurement).callsPerSecond, lower},
		{"Java producer, 1 partition, records/s", "java", recordsPerSecond, higher},
		{"the same, share of its limit", "java", shareOfLimit, neither},
		{"with `batch.size=262144`, records/s", "java-tuned", recordsPerSecond, higher},
		{"create 1,000 partitions, s", "create", seconds, lower},
	} {
		c.compareIfMeasured(line.title, line.better, onFileServer(run, line.workload, line.figure))
	}
	return c.String()
}

func onFileServer(run filerReport, workload string, figure func(*measurement) float64) func(string) (float64, bool) {
	return func(server string) (float64, bool) {
		value, ok := run.median(workload, server, figure)
		return value, ok && nonzero(value) != absent
	}
}

// readmeTable has a loss of latency, and three wins that need no further conditions.
func readmeTable(t *testing.T) string {
	t.Helper()
	var filer filerReport
	var disk, backlog report
	readRun(t, "backlog.json", &backlog)
	readRun(t, "filer.json", &filer)
	readRun(t, "local-disk.json", &disk)
	c := newComparison()
	// Under more load, the two cores limit Kafka, and hide its lead.
	c.compareIn(" ms", "median produce latency, light load, simulated file server", lower, onFileServer(filer, "one", floor))
	c.compareIn(" MB/s", "reading a backlog, 100 partitions, simulated file server", higher, medianOf(backlog, backlogWide+backlogRate))
	c.compareIn(" s", "restart after `kill -9`, local disk", lower, medianOf(disk, recovery))
	c.compareIn(" MB", "peak memory of a broker, local disk", lower, medianOf(disk, peakMemory))
	return c.String()
}
