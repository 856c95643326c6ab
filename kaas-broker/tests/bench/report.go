package main

import (
	"fmt"
	"strings"
)

// reportName is the file name of both reports, without extension.
const reportName = "kafka-" + kafkaVersion

// report is everything that is written.
type report struct {
	Command  string   `json:"command"`
	Machine  machine  `json:"machine"`
	Settings settings `json:"settings"`
	// Results are by contestant and measurement, one value for each round in order; the machine has
	// one more, of the probe before the first.
	Results results `json:"results"`
	// Failures are works that could not be measured in some round, and why.
	Failures []string `json:"failures,omitempty"`
}

// write puts the tables and the raw numbers into dir.
func (r report) write(dir string) error {
	return writeReport(dir, reportName, r, r.markdown())
}

func (r report) markdown() string {
	sections := []string{
		"# kaas against Apache Kafka " + kafkaVersion,
		r.introduction(),
		"## Ratios of the medians\n\n" + strings.TrimSpace(ratioTable(r.Results)),
		"## Medians, with the lowest and highest of all rounds\n\n" + strings.TrimSpace(measureTable(r.Results)),
		"## The disk beside each work\n\n" + strings.TrimSpace(besideTable(r.Results)),
		"## The machine\n\n" + r.machineText() + "\n\n" + strings.TrimSpace(probeTable(r.Results)),
		"## How it is measured\n\n" + r.method(),
	}
	if len(r.Failures) > 0 {
		sections = append(sections, "## What failed\n\n- "+strings.Join(r.Failures, "\n- "))
	}
	return strings.Join(sections, "\n\n") + "\n"
}

func (r report) introduction() string {
	text := fmt.Sprintf("One broker each on one machine, the same disk and the same client program, %s. For rates a ratio above 1 is "+
		"in favor of kaas, for times and memory one below 1. To repeat it:\n\n    %s", rounds(r.Settings.Rounds), r.Command)
	if r.Machine.busy() {
		text += fmt.Sprintf("\n\n**The machine was not quiet**: its load was %.1f before the race began. Do not draw conclusions.", r.Machine.LoadBefore)
	}
	return text
}

func rounds(count int) string {
	if count == 1 {
		return "one round"
	}
	return fmt.Sprintf("%d interleaved rounds", count)
}

func (r report) machineText() string {
	m := r.Machine
	return fmt.Sprintf("%d cores (%s) shared by broker and client, %.0f GB of memory, %s, %s, %s, %s.",
		m.Cores, m.Processor, m.MemoryGB, m.System, m.FileSystem, m.Go, m.Java)
}

func (r report) method() string {
	s := r.Settings
	return strings.Join([]string{
		"- kaas runs in single mode with its defaults: nothing is acknowledged or shown before it is synced and its claim was checked. Honest fsync is " +
			"Apache Kafka with `log.flush.interval.messages=1`; page cache is Apache Kafka with its defaults. Apache Kafka has a heap of 1 GiB and the settings of its own launcher.",
		fmt.Sprintf("- Every lap has fresh directories and warms up with %s. Dirty pages are written before each work. On a virtual machine "+
			"whose host takes free memory away, the benchmark holds what is free and gives back what the next work needs, or it would pay for getting it from the host again, depending on what ran before. "+
			"Such a host stalls the disk while it takes memory, so works that measure a p99 wait until it has stopped.", gigabytes(4*s.WarmBytes)),
		fmt.Sprintf("- The disk is probed right before and right after each work that is compared with it (%s in blocks of 1 MiB, or %d blocks of 4 KiB); the limit is the mean of both, "+
			"and the ratio to the limit the median of the rounds' ratios. The probes of the machine, before the first round and after each, are longer.", gigabytes(s.BesideBytes), s.BesideAppends),
		fmt.Sprintf("- Records are %d bytes that cannot be compressed. The client is franz-go with batches of up to 1 MB, acks from all, %d requests in flight, "+
			"a linger of %v where throughput is measured and none where latency is. Bare requests are prepared once, or read and thrown away.", recordSize, inFlight, bulkLinger),
		fmt.Sprintf("- One producer writes %s; eight write %s to a partition each, and both kinds of consumers read the latter from the page cache, bare requests over one connection.",
			gigabytes(s.OneBytes), gigabytes(s.EightBytes)),
		fmt.Sprintf("- One record at a time: %d records. Offered load and end to end: %v each, after one second that does not count. "+
			"The offered load is then repeated without a broker: one loop appends the records that are due to a file, and syncs it.", s.Singles, s.OfferedTime),
		"- MB and GB are 10^6 and 10^9 bytes. CPU is user and system time of the broker. Memory is resident memory; the peak is that of all processes of a lap.",
		fmt.Sprintf("- Recovery: %s in one partition; the time runs from the signal until a fetch returns the last record, the ends and starts of the processes included. "+
			"Memory per partition: growth of a broker that has served one record, when each partition holds one record.", gigabytes(s.CrashBytes)),
		fmt.Sprintf("- 10,000 rules: two brokers of kaas run at once, one without an authorizer, and answer %d small requests of each kind in turn. "+
			"The medians are compared. On a busy machine that takes many rounds.", ruledRequests),
		fmt.Sprintf("- JSON events: %s of events of %d bytes, in prepared requests with a batch for each of 8 partitions, on %d connections. "+
			"Sizes and rates are before compression. Apache Kafka always validates all batches.", gigabytes(eventBytes(s)), eventSize, eventConnections),
		"- The client negotiates request versions with each broker, as an application does, and so uses the second transaction protocol.",
		fmt.Sprintf("- Consumer group: %d members on %d partitions, with a heartbeat interval of %v. The times are medians of %d leaves and as many joins, "+
			"until all members have acknowledged the new epoch and a balanced assignment.", s.GroupMembers, s.GroupMembers*groupTopics, heartbeatInterval, s.GroupChanges),
		streamsMethod(),
		fmt.Sprintf("- Transaction protocols: a producer of each takes turns on one broker, %d transactions at a time. The median turns are compared.", transactionsPerTurn),
		"- Without -works, Apache Kafka runs the works that restart it or create thousands of partitions in the first round only, and its peak memory is of that round.",
		"- The raw numbers are in `" + reportName + ".json`.",
	}, "\n")
}

func gigabytes(bytes int64) string { return number(float64(bytes)/1e9) + " GB" }
