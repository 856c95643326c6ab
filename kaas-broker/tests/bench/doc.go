// Command bench benchmarks kaas against Apache Kafka 4.4.0 on one machine and writes what it found
// to .cache/bench. README.md says how to publish a run, compare two builds, and profile.
//
// Three contestants run the same works with the same client in rounds that are interleaved: kaas in
// single mode, Apache Kafka with log.flush.interval.messages=1, which syncs before it acknowledges
// as kaas does, and Apache Kafka with its defaults, which acknowledges from the page cache. Each
// run begins in a fresh directory. The disk and the loopback are probed before the first round and
// after each one, and the disk also right before and after each work that is compared with it, so
// that every figure stands beside what the machine could have given at that moment.
//
// `make bench` runs it; BENCH passes flags, as in `make bench BENCH='-quick'`. Apache Kafka is
// started by the scripts in rigs/kafka. It runs on Linux only.
//
// With -filer (`make bench-filer`) it measures the latency and the file calls of many partitions
// instead, with three brokers on rigs/filer.
//
// # Files
//
//   - benchmark.go, run.go: rounds, contestants, the order of works
//   - server.go, kaas.go, apache.go, process.go: brokers as processes, and what the kernel tells of
//     them
//   - wire.go, topics.go, producer.go, records.go: the client
//   - produce.go, single.go, offered.go, endtoend.go, fetch_*.go, commits.go, transactions.go,
//     partitions.go, changes.go, rules.go, recovery.go, replay.go, idle.go, compressed.go: one work
//     each
//   - settling.go, member.go, ownership.go, transaction_protocols.go: the works for the protocols
//     of Kafka 4
//   - cluster.go, clusterrun.go, clusterreport.go, outage.go, application.go: three brokers each,
//     some of which are struck down
//   - filerplan.go, testbed.go, filer.go: the workloads of -filer, and what they run on
//   - traffic.go, steady.go, saturate.go, perftest.go, takeover.go, crash.go: their load
//   - meter.go, journals.go, filertarget.go, filerreport.go: their figures, targets and report
//   - old.go: the old cluster, on which brokers are killed and restarted
//   - busy.go, feed.go, connected.go: the busy cluster, its producers and its idle clients
//   - overload*.go, incidents.go: the workloads that saturate its file server, and their figures
//   - baseline.go: two builds of kaas, request by request
//   - disk.go, beside.go, loopback.go, thread.go, machine.go: the physical limits
//   - ballast.go, reporting.go: the memory that works find, and the stalls that freeing it causes
//   - metric.go, target.go, statistics.go, table.go, report.go: what is measured, wanted and
//     written
//   - reportfile.go: reports as files, and -resume
package main
