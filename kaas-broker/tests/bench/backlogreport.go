package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
)

const backlogReportName = "backlog-kafka-" + kafkaVersion

// Measurements of -backlog. The JSON file has most with the prefix of their workload.
const (
	backlogLong   metric = "1_partition_"
	backlogWide   metric = "100_partitions_"
	backlogSmall  metric = "300_partitions_"
	backlogLookup metric = "300_lookups_"

	backlogRate       metric = "mb_per_s"
	backlogCachedRate metric = "cached_mb_per_s"
	backlogFirst      metric = "first_record_s"
	backlogSeconds    metric = "s"
	backlogCalls      metric = "calls"
	backlogBytesRead  metric = "bytes_read_per_byte"
	backlogBrokerCPU  metric = "broker_cpu_s_per_gb"
	backlogFilerCPU   metric = "filer_cpu_s_per_gb"

	backlogProducer       metric = "producer_p50_ratio"
	backlogProducerCached metric = "producer_p50_ratio_cached"
)

// backlogReport has the fields of every report, and its own table.
type backlogReport report

// runBacklogs measures reads of records that only the simulated file server has.
func runBacklogs(ctx context.Context, f *flags, r *benchmark, stdout io.Writer) error {
	var earlier backlogReport
	if err := f.resumed(backlogReportName, &earlier); err != nil {
		return err
	}
	maps.Copy(r.results, earlier.Results)
	written := backlogReport{Command: f.command(), Machine: describeMachine(ctx, r.dir), Settings: r.settings, Results: r.results}
	for round := earlier.Settings.Rounds + 1; round <= max(f.rounds, 1); round++ {
		for _, kind := range serverKinds() {
			if !slices.ContainsFunc(r.contestants, func(c contestant) bool { return c.name == kind.name }) {
				continue
			}
			l := &backlogRun{testbed: &testbed{benchmark: r, flags: f, kind: kind}}
			if err := l.run(ctx); err != nil {
				return fmt.Errorf("%s: %w", kind.name, err)
			}
		}
		if written.Settings.Rounds = round; f.out != "" {
			if err := writeReport(f.out, backlogReportName, written, written.markdown()); err != nil {
				return err
			}
		}
	}
	fmt.Fprintln(stdout, written.markdown())
	return nil
}

func backlogRows() []row {
	throughput := func(prefix metric, title string) []row {
		cold, cached, read := prefix+backlogRate, prefix+backlogCachedRate, prefix+backlogBytesRead
		return []row{
			{cold, title, "MB/s", "", &target{"≥ 2 x Kafka", func(of medians) (bool, bool) {
				factor, known := ratio(of, cold, nameKafkaCache, cold)
				return factor >= 2, known
			}}},
			{cached, "the same from the page cache", "MB/s", "", &target{"cold ≥ 80 % of it", func(of medians) (bool, bool) {
				share, known := ratio(of, cold, nameKaas, cached)
				return share >= 0.8, known
			}}},
			{prefix + backlogCalls, "cold", "read calls for each MiB", "", nil},
			{read, "cold", "bytes read for each byte served", "", atMost(read, 1.2, "≤ 1.2")},
			{prefix + backlogBrokerCPU, "cold", "broker CPU s for each GB", "", nil},
			{prefix + backlogFilerCPU, "cold", "file server CPU s for each GB", "", nil},
		}
	}
	sooner := func(m metric, title string, limit float64, text string) row {
		return row{m, title, "s", "", &target{text, func(of medians) (bool, bool) {
			share, known := ratio(of, m, nameKafkaCache, m)
			return share < limit, known
		}}}
	}
	return slices.Concat(throughput(backlogLong, "500 MB in 1 partition"), throughput(backlogWide, "500 MB in 100 partitions"), []row{
		sooner(backlogWide+backlogFirst, "its first record", 1.0/3, "< 1/3 of Kafka"),
		sooner(backlogSmall+backlogSeconds, "300 partitions of 50 kB", 2.0/3, "< 2/3 of Kafka"),
		{backlogSmall + backlogCalls, "the same", "calls for each partition", "", nil},
		sooner(backlogLookup+backlogSeconds, "a time lookup in 300 partitions", 1, "< Kafka"),
		{backlogLookup + backlogCalls, "the same", "calls for each partition", "", nil},
		{backlogProducer, "a producer's p50 while four consumers catch up", "multiple of idle", "", atMost(backlogProducer, 1.25, "≤ 1.25")},
		{backlogProducerCached, "the same from the page cache", "multiple of idle", "", nil},
	})
}

func (r backlogReport) table(withTargets bool) string {
	columns := []string{"workload", "kaas", "Kafka, default"}
	if withTargets {
		columns = append(columns, "target for kaas", "verdict")
	}
	t := newTable(columns...)
	for _, line := range backlogRows() {
		of := func(name string) string { return medianText(r.Results, name, line.metric) }
		cells := []string{line.title + ", " + line.unit, of(nameKaas), of(nameKafkaCache), line.targetText(), verdict(r.Results, line)}
		t.add(cells[:len(columns)]...)
	}
	return t.String()
}

func (r backlogReport) markdown() string {
	m := r.Machine
	return fmt.Sprintf(`# Reading a backlog on kaas and Apache Kafka %s

One broker, its clients and the file server share %d cores (%s). The load average was %.1f before. To repeat it:

    %s

%s
kaas-broker/tests/bench/README.md describes the method. With -quick, the topics have a tenth of their size.
`, kafkaVersion, m.Cores, m.Processor, m.LoadBefore, r.Command, r.table(true))
}
