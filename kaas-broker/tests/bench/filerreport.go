package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// filerReportName is the file name of both reports of -filer, without extension.
const filerReportName = "filer-kafka-" + kafkaVersion

// filerReport is everything that -filer writes.
type filerReport struct {
	Command      string         `json:"command"`
	Machine      machine        `json:"machine"`
	Duration     time.Duration  `json:"duration_ns"`
	Measurements []*measurement `json:"measurements"`
	Failures     []string       `json:"failures,omitempty"`
}

// values are those of a figure, one for each round.
func (r *filerReport) values(workload, server string, of figure) (values []float64) {
	for _, m := range r.Measurements {
		if m.Workload == workload && m.Server == server {
			values = append(values, of(m))
		}
	}
	return values
}

func (r *filerReport) median(workload, server string, of figure) (float64, bool) {
	s, ok := summarize(r.values(workload, server, of))
	return s.Median, ok
}

func (r *filerReport) write(dir string) error {
	return writeReport(dir, filerReportName, r, r.markdown())
}

func (r *filerReport) markdown() string {
	m := r.Machine
	text := fmt.Sprintf("# Many partitions on a file server: kaas and Apache Kafka %s\n\n"+
		"Brokers, client and rigs/filer, a model of a file server, share one machine:\n"+
		"%d cores (%s), %.0f GB of memory, %s, %s.\nTo repeat it:\n\n    %s\n",
		kafkaVersion, m.Cores, m.Processor, m.MemoryGB, m.System, m.FileSystem, r.Command)
	if m.busy() {
		text += fmt.Sprintf("\n**The machine was not quiet**: its load was %.1f before. Draw no conclusions.\n", m.LoadBefore)
	}
	names := newTable("workload", "what")
	for _, w := range workloads() {
		names.add("`"+w.name+"`", w.title)
	}
	targets := newTable("workload", "server", "what", "measured", "target", "verdict")
	for _, t := range filerTargets() {
		if value, limit, verdict := t.judge(r); r.values(t.workload, t.server, seconds) != nil {
			targets.add(t.workload, t.server, t.what, value, limit, verdict)
		}
	}
	load, events, calls := r.tables()
	text += fmt.Sprintf("\n%s\n## Targets\n\n%s\n## Medians, with kaas : other in parentheses\n\n%s\n## Under load\n\n%s\n## New topics and failover\n\n%s\n## Calls by kind\n\n%s\n## How it is measured\n\n%s",
		names, targets, r.ratios(), load, events, calls, r.method())
	if slices.ContainsFunc(r.Measurements, func(m *measurement) bool { return m.Overload != nil }) {
		text += "\n## A saturated file server\n\n" + r.overloadTable().String()
	}
	for _, other := range []string{nameBaseline, nameKafkaCache} {
		if slices.ContainsFunc(r.Measurements, func(m *measurement) bool { return m.Server == other && stopsBrokers(m.Workload) }) {
			text += "\n## Longest waits in seconds, with " + other + " in parentheses\n\n" + r.waitsTable(nameKaas, other).String()
		}
	}
	if len(r.Failures) > 0 {
		text += "\n## What failed\n\n- " + strings.Join(r.Failures, "\n- ") + "\n"
	}
	return text
}

// ratios sets the servers side by side.
func (r *filerReport) ratios() *table {
	var servers []string
	for _, kind := range serverKinds() {
		if slices.ContainsFunc(r.Measurements, func(m *measurement) bool { return m.Server == kind.name }) {
			servers = append(servers, kind.name)
		}
	}
	t := newTable(append([]string{"workload", "what"}, servers...)...)
	for _, w := range workloads() {
		for _, line := range comparedFigures(w.name) {
			own, _ := r.median(w.name, nameKaas, line.of)
			cells := []string{w.name, line.title}
			for _, server := range servers {
				value, _ := r.median(w.name, server, line.of)
				cell := nonzero(value)
				if server != nameKaas && own != 0 && cell != absent {
					cell += " (" + number(own/value) + ")"
				}
				cells = append(cells, cell)
			}
			if slices.ContainsFunc(cells[2:], func(cell string) bool { return cell != absent }) {
				t.add(cells...)
			}
		}
	}
	return t
}

type titledFigure struct {
	title string
	of    figure
}

func comparedFigures(workload string) []titledFigure {
	if stopsBrokers(workload) {
		return crashFigures(workload)
	}
	calls := titledFigure{"calls/s", (*measurement).callsPerSecond}
	switch workload {
	case workCreate, workFailover, workFailoverBusy:
		return []titledFigure{{"s", seconds}, {"calls", func(m *measurement) float64 { return float64(m.Calls["all"]) }}}
	case workJava:
		return []titledFigure{{"floor, ms", floor}, {"records/s", recordsPerSecond}, {"share of the limit", shareOfLimit}, calls}
	case workClusterProduce, workClusterProduce + tlsSuffix, workClusterConsume, workClusterConsume + tlsSuffix:
		return []titledFigure{{"MB/s", recordMegabytes}, {"brokers' CPU, s per GB", cpuPerGigabyte}, {"bytes stored per byte", storedPerByte}}
	case workSaturate, workSaturateSlow, workJavaTuned:
		return []titledFigure{{"records/s", recordsPerSecond}, calls}
	}
	return []titledFigure{
		{"floor, ms", floor},
		{"p50, ms", p50},
		{"p99, ms", p99},
		{"p50 : floor", quotient(p50, floor)},
		{"p99 : floor", quotient(p99, floor)},
		{"p50 to the consumer, ms", consumerP50},
		{"p99 to the consumer, ms", consumerP99},
		calls,
	}
}

func (r *filerReport) tables() (load, events, calls *table) {
	load = newTable("workload", "server", "s", "records/s", "MB/s", "p50, ms", "p99, ms", "calls/s", "calls per record",
		"bytes per record byte", "journals trimmed", "cores: brokers, filer, client", "peak MB")
	events = newTable("workload", "server", "partitions", "s", "with a waiting request, s", "calls per partition", "cores: brokers, filer, client")
	calls = newTable("workload", "server", "per second", "per record, or per partition")
	for _, w := range workloads() {
		for _, m := range r.Measurements {
			if m.Workload != w.name {
				continue
			}
			units := float64(m.Records)
			if m.Partitions > 0 {
				units = float64(m.Partitions)
				events.add(m.Workload, m.Server, strconv.Itoa(m.Partitions), number(m.Seconds), nonzero(m.WaitingSeconds), number(float64(m.Calls["all"])/units), m.coresText())
			} else {
				load.add(m.Workload, m.Server, number(m.Seconds), number(units/m.Seconds), number(float64(m.RecordBytes)/1e6/m.Seconds), nonzero(m.P50), nonzero(m.P99),
					m.onFiler((*measurement).callsPerSecond), m.onFiler(callsPerRecord), m.onFiler(amplification), m.trimmedText(), m.coresText(), number(float64(m.PeakBytes)/1e6))
			}
			if m.Calls != nil {
				calls.add(m.Workload, m.Server, m.callsText(m.Seconds), m.callsText(units))
			}
		}
	}
	return load, events, calls
}

func nonzero(value float64) string {
	if value == 0 {
		return absent
	}
	return finite(value)
}

// onFiler is a figure that only the filer can count.
func (m *measurement) onFiler(of figure) string {
	if m.Calls == nil {
		return absent
	}
	return finite(of(m))
}

func (m *measurement) trimmedText() string {
	if m.Journals == 0 {
		return absent
	}
	return fmt.Sprintf("%d of %d", m.Trimmed, m.Journals)
}

func (m *measurement) coresText() string {
	return fmt.Sprintf("%.2f, %.2f, %.2f", m.Cores["brokers"], m.Cores["filer"], m.Cores["client"])
}

// callsText lists the kinds of calls, the most frequent first, each divided by per. It leaves out
// kinds below 1 % of all calls.
func (m *measurement) callsText(per float64) string {
	kinds := slices.SortedFunc(maps.Keys(m.Calls), func(a, b string) int {
		return cmp.Or(cmp.Compare(m.Calls[b], m.Calls[a]), cmp.Compare(a, b))
	})
	var parts []string
	for _, kind := range kinds {
		if kind != "all" && 100*m.Calls[kind] >= m.Calls["all"] && per > 0 {
			parts = append(parts, kind+" "+number(float64(m.Calls[kind])/per))
		}
	}
	return cmp.Or(strings.Join(parts, ", "), absent)
}

// summary is the line of progress.
func (m *measurement) summary() string {
	if m.Overload != nil {
		return fmt.Sprintf("%s: %.1f s, %.0f MB read, %d MB written, %d MB produced, p99 %.0f ms, %+v, cores %s",
			m.Workload, m.Seconds, readMegabytes(m), m.WrittenBytes/1e6, m.RecordBytes/1e6, m.P99, *m.Overload, m.coresText())
	}
	return fmt.Sprintf("%s: %.1f s, %.0f records/s, floor %s ms, p50/p99 %s/%s ms, to the consumer %s/%s ms, %s calls/s, trimmed %s, cores %s",
		m.Workload, m.Seconds, recordsPerSecond(m), nonzero(m.Floor), nonzero(m.P50), nonzero(m.P99), nonzero(m.ConsumerP50), nonzero(m.ConsumerP99),
		m.onFiler((*measurement).callsPerSecond), m.trimmedText(), m.coresText())
}

// method writes ~ for the backquote, which a raw string cannot hold.
func (r *filerReport) method() string {
	text := fmt.Sprintf(`- Three brokers have one mount each of ~filer -profile cloud~: 1 ms for a read, 3 ms for a durable
  write, 6 ms for a change of a name, 3,000 calls a second in all. That is an assumed file share.
  Except in ~saturate~, ~saturate-slow~ and ~site~ the filer runs with ~-passthrough~, which counts appended bytes only and
  misses the syncs of Apache Kafka's memory-mapped indexes.
- kaas runs with ~%s~ and ~%s~.
  That is the claim check of an NFS mount, which the filer models. An unknown FUSE file system
  would get a stronger one.
  ~kaas-interval~ adds ~kaas.commit.interval.ms=20~, and ~kaas-direct~ ~kaas.journal.enable=false~.
- Apache Kafka has its logs on the same mounts, with one replica, so it has no failover.
  ~kafka-fsync~ has ~log.flush.interval.messages=1~. ~kafka-cache~ has the defaults and
  acknowledges from the page cache, which the filer writes back after 30 s.
- One franz-go producer (idempotent, ~acks=all~, no linger) spreads records of %d bytes evenly, on
  a schedule that does not wait for acknowledgments. Latency counts from the time at which a record
  was due. One consumer reads the tail, and must receive as many records as were acknowledged.
- A workload warms up for %v (~tail~ and ~local~ for %v) and is measured for %v. That is short for Apache
  Kafka's just-in-time compiler. Before ~many~ and ~busy~ the journals are filled to %d MiB, and
  the measurement lasts until each was trimmed, at most %v. That trim writes the records of
  the fill to the segments too, so these rows overstate the bytes and calls of a long run.
- ~idle~ follows one record to each partition. kaas checkpoints such a short tail after about 5 s,
  but on a file server only within a budget of calls, so ~idle~ includes a few of those checkpoints.
- The floor is the p50 of %d records a second to one partition of the same brokers: one commit.
- ~java~ is limited by the producer's five batches of 16 records in flight for each floor. Its
  records are counted by the consumer, after the warm-up.
- In a failover the killed broker is not the controller. %d of its partitions get requests, and the
  slowest counts. All are led again when the health endpoints of the other brokers say so.
- In the ~crash~ workloads Apache Kafka is on the local disk, with three replicas. Each client has its
  library's default backoffs, and a classic consumer group. All of ~-clients~ run at once. A partition
  is served when DescribeTopicPartitions names its new leader.
  The calls exclude those of the clients' load.
- Those workloads, ~drain~ and ~restart~ run on an old cluster, which README.md describes. ~kaas-young~ starts
  empty, and ~kaas-10x~ has ten times the scale. Apache Kafka gets only the segments.
- ~saturate~ has no consumer, and a linger of %v. Its latency is mostly the wait in the producers'
  buffers of %d records each. Its throughput includes the filer's processor cost.
- Where the cores add up to those of the machine, the processor bounds the result. Peak memory is
  that of the largest broker since its start. Kinds below 1 %% of the calls are only in
  ~%s.json~.
`, asOnNFS()[0], asOnNFS()[1], recordSize, r.Duration/2, 2*r.Duration, r.Duration, fillBytes>>20, trimTimeout, trickleRate, waitingPartitions, bulkLinger, bufferedRecords, filerReportName)
	return strings.ReplaceAll(text, "~", "`")
}
