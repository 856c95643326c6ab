package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// clusterReportName is the file name of both reports on clusters, without extension.
const clusterReportName = "cluster-kafka-" + kafkaVersion

// clusterRows is every line of the table, in order.
func clusterRows() []row {
	return append([]row{
		{followerP50, "kill -9 of a broker until its partitions take writes, p50", "s", "", below(followerP50, 1, "< 1 s")},
		{followerP99, "the same, p99", "s", "", below(followerP99, 3, "< 3 s")},
		{controllerP50, "the same when it was the controller, p50", "s", "", nil},
		{controllerP99, "the same, p99", "s", "", below(controllerP99, 4, "< 4 s")},
		{frozenP50, "frozen broker until its partitions take writes, p50", "s", "", nil},
		{frozenP99, "the same, p99", "s", "", below(frozenP99, 5, "< 5 s")},
		{plannedWait, "planned restart of a broker: longest wait of a record", "ms", "", below(plannedWait, 200, "< 200 ms")},
		{rollingTime, "rolling restart of all three", "s", "", nil},
		{applicationFailure, "records that failed in all of this", "", "", atMost(applicationFailure, 0, "none")},
		{visibleP99, "transaction over two brokers until it is read, p99", "ms", "", below(visibleP99, 100, "< 100 ms")},
		{clusterProduce, "produce, 9 producers, 9 partitions", "MB/s", "", nil},
		{clusterProduceCPU, "CPU of all brokers per GB produced", "s", "", nil},
		{clusterFetch, "fetch, 1 consumer", "MB/s", "", nil},
		{clusterFetchCPU, "CPU of all brokers per GB fetched", "s", "", nil},
	}, restartRows()...)
}

// runClusters measures clusters instead of single brokers, and writes what it found.
func runClusters(ctx context.Context, f *flags, r *benchmark, stdout io.Writer) error {
	written := clusterReport{Command: f.command(), Machine: describeMachine(ctx, r.dir), Settings: r.settings, Results: r.results}
	var failure error
	names := []string{nameKaas, nameKafkaCluster}
	if f.contestants == nameKaas {
		names = names[:1]
	}
	for _, name := range names {
		err := r.runRestarts(ctx, f, name)
		if f.works != workRestarts {
			err = errors.Join(err, r.runCluster(ctx, f, name))
		}
		if err != nil {
			// The results so far are still reported.
			failure = errors.Join(failure, fmt.Errorf("cluster of %s: %w", name, err))
			written.Failures = append(written.Failures, fmt.Sprintf("%s: %v", name, err))
		}
	}
	fmt.Fprintln(stdout, written.markdown())
	if f.out == "" {
		return failure
	}
	return errors.Join(failure, written.write(f.out))
}

// clusterReport is everything that is written of clusters.
type clusterReport struct {
	Command  string   `json:"command"`
	Machine  machine  `json:"machine"`
	Settings settings `json:"settings"`
	Results  results  `json:"results"`
	// Failures say why a cluster was not measured to the end.
	Failures []string `json:"failures,omitempty"`
}

func (r clusterReport) write(dir string) error {
	raw, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	base := filepath.Join(dir, clusterReportName)
	if err := os.WriteFile(base+".json", append(raw, '\n'), 0o600); err != nil {
		return err
	}
	return os.WriteFile(base+".md", []byte(r.markdown()), 0o600)
}

func (r clusterReport) markdown() string {
	t := newTable("what", "unit", "kaas", "Apache Kafka", "target for kaas", "verdict")
	for _, line := range clusterRows() {
		t.add(line.title, line.unit, medianText(r.Results, nameKaas, line.metric), medianText(r.Results, nameKafkaCluster, line.metric), line.targetText(), verdict(r.Results, line))
	}
	m, s := r.Machine, r.Settings
	quiet := ""
	if m.busy() {
		quiet = fmt.Sprintf("\n**The machine was not quiet**: its load was %.1f before. Everything is slower than it could be, so draw no conclusions.\n", m.LoadBefore)
	}
	if len(r.Failures) > 0 {
		quiet += "\n**Not measured to the end**: " + strings.Join(r.Failures, "; ") + "\n"
	}
	return fmt.Sprintf(`# Three brokers of kaas against three of Apache Kafka %s

All on one machine with %d cores (%s, %.0f GB of memory, %s). Three processes of kaas share one directory; Apache Kafka has three replicas of each partition, two of
which must have a record (`+"`min.insync.replicas=2`"+`), and a controller in each process. To repeat it:

    %s
%s
%s
## How it is measured

- The cluster has %d partitions in %d topics. Every producer waits for all acknowledgments.
- For each line %s, the one that leads most. From then on, small records are sent to every partition that it led, by way of whoever the others name as leader.
  What counts is the time until the first is acknowledged, over all partitions of all strikes.
- Meanwhile an application (franz-go, idempotent) sends %d records a second to %d partitions and goes on through everything. A restart is a SIGTERM and a new start.
- The wait at a restart is the median of three brokers (lowest to highest), from a record's first attempt to its acknowledgment; the client's own pauses between attempts are in it.
- %s are produced in records of %d bytes, and read by one consumer. CPU is user and system time of all three brokers. kaas syncs what it acknowledges to the disk; Apache Kafka leaves it in the page
  caches, which on one machine are the same memory.
- The lines that name a client library come from another cluster, and from clients with default settings. kaas-broker/tests/bench/README.md describes them.
- A broker that is cut off is not measured here. [NFS](../operate/nfs.md) has a figure from emulated machines.
- The raw numbers are in `+"`%s.json`"+`.
`, kafkaVersion, m.Cores, m.Processor, m.MemoryGB, m.FileSystem, r.Command, quiet, strings.TrimSpace(t.String())+"\n",
		wideTopics*widePerTopic, wideTopics, strikes(s.Strikes), steadyPartitions*int(1e9/steadyEvery), steadyPartitions, gigabytes(s.EightBytes), recordSize, clusterReportName)
}

func strikes(count int) string {
	if count == 1 {
		return "one broker is struck down"
	}
	return fmt.Sprintf("%d brokers are struck down, one after the other", count)
}

// medianText adds the range to the one line that has several values.
func medianText(r results, contestant string, m metric) string {
	if m == plannedWait {
		return spreadText(r, contestant, m)
	}
	median, known := r.median(contestant, m)
	if !known {
		return absent
	}
	return number(median)
}
