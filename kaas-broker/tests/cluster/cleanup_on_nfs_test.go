package cluster

import (
	"context"
	"fmt"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// The topics of TestRetentionAndCompactionOnNFS get the same records.
const (
	keptTopic      = "kept"
	expiringTopic  = "expiring"
	compactedTopic = "compacted"

	stampedKeys    = 3 * partitions
	stampedBytes   = 500
	segmentBytes   = 4 << 10
	retentionBytes = 16 << 10
	// batchOverhead is more than a batch adds to a single record.
	batchOverhead = 100
)

// Three brokers serve an idempotent Java producer, a transactional one and a group through ten
// faults. Retention and compaction run every second, so a replaced leader has files to delete as soon
// as it resumes.
func TestRetentionAndCompactionOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	if rig.Clients(t) < 3 {
		t.Skip("needs three machines")
	}
	c := rig.StartCluster(t, 3, harness.Options{Overrides: map[string]string{
		"group.initial.rebalance.delay.ms": "0", "log.retention.check.interval.ms": "1000", "log.cleaner.backoff.ms": "1000",
	}})
	l := &faultRun{t: t, cluster: c, settle: func() { c.Settle(t) }, records: keptTopic, ledger: newLedger(t, keptTopic)}
	l.createCleanedTopics()
	working, endWorking := context.WithCancel(t.Context())
	defer l.others.Wait()
	defer endWorking()
	producer := l.startStamper()
	copier := l.startJavaCopier(keptTopic, "copies")
	readers := l.consume(working, keptTopic)
	for _, f := range chosen(l.machineFaults()) {
		l.strike(f)
	}

	producer.finish()
	l.settle()
	readers.finish(ends(t, c.Bootstrap(), keptTopic))
	copier.judge()
	copier.process.Kill()
	endWorking()
	l.others.Wait()

	// A running leader could still read a deleted file through its open handle.
	for _, b := range c.Brokers {
		b.Kill(t)
	}
	c.Resume(t)
	l.settle()
	l.check(keptTopic, l.ledger, nil, producer.worker)
	l.judgeRetention(producer.acked[expiringTopic])
	l.judgeCompaction(producer.acked[compactedTopic])
	t.Logf("%d records acknowledged in each of three topics", l.ledger.Acks())
}

func (l *faultRun) machineFaults() []fault {
	follower := func() *harness.Broker { return l.cluster.Follower(l.t) }
	controller := func() *harness.Broker { return l.cluster.Controller(l.t) }
	return []fault{
		{name: "a follower is paused", happen: func() { l.pause(follower()) }},
		{name: "a follower's network is cut", happen: func() { l.loseNetwork(follower()) }},
		{name: "the controller is paused", happen: func() { l.pause(controller()) }},
		{name: "a follower's machine loses power", happen: func() { l.losePower(follower()) }},
		{name: "a follower is paused again", happen: func() { l.pause(follower()) }},
		{name: "the controller's network is cut", happen: func() { l.loseNetwork(controller()) }},
		{name: "a follower's machine is frozen", happen: func() { l.loseTime(follower()) }},
		{name: "the controller is paused again", happen: func() { l.pause(controller()) }},
		{name: "the controller's machine loses power", happen: func() { l.losePower(controller()) }},
		{name: "a follower is paused a third time", happen: func() { l.pause(follower()) }},
	}
}

// pause stops a broker's process until the others have all that it led.
func (l *faultRun) pause(b *harness.Broker) {
	l.t.Helper()
	b.Pause(l.t)
	l.settle()
	b.Unpause(l.t)
}

func (l *faultRun) createCleanedTopics() {
	l.t.Helper()
	admin := kadm.NewClient(connect(l.t, l.cluster.Bootstrap()))
	segments := new(strconv.Itoa(segmentBytes))
	for topic, settings := range map[string]map[string]*string{
		keptTopic:      nil,
		expiringTopic:  {"segment.bytes": segments, "retention.bytes": new(strconv.Itoa(retentionBytes))},
		compactedTopic: {"segment.bytes": segments, "cleanup.policy": new("compact"), "min.cleanable.dirty.ratio": new("0.01")},
	} {
		if _, err := admin.CreateTopic(l.t.Context(), partitions, 1, settings, topic); err != nil {
			l.t.Fatal(err)
		}
	}
}

// acknowledgements are the numbers of a topic's records, by partition and offset.
type acknowledgements [partitions]map[int64]int

// stamper is the Java program Stamper.
type stamper struct {
	faultRun *faultRun
	worker   *worker
	process  *harness.Process
	acked    map[string]*acknowledgements // by topic; complete after finish
	finished chan struct{}
}

func (l *faultRun) startStamper() *stamper {
	s := &stamper{faultRun: l, worker: l.add("the Java producer"), acked: map[string]*acknowledgements{}, finished: make(chan struct{})}
	for _, topic := range []string{keptTopic, expiringTopic, compactedTopic} {
		s.acked[topic] = new(acknowledgements)
		for partition := range partitions {
			s.acked[topic][partition] = map[int64]int{}
		}
	}
	command := harness.Java(l.t, harness.Java43, "Stamper", "bootstrap.servers="+l.cluster.Bootstrap(),
		"topics="+keptTopic+","+expiringTopic+","+compactedTopic, fmt.Sprint("partitions=", partitions),
		fmt.Sprint("keys=", stampedKeys), fmt.Sprint("bytes=", stampedBytes), "pause=300",
		fmt.Sprint("batch.size=", segmentBytes/2), "delivery.timeout.ms="+milliseconds(waitTimeout), "max.block.ms="+milliseconds(waitTimeout))
	s.process = harness.Launch(l.t, command, s.hear)
	return s
}

func (s *stamper) hear(line string) {
	if _, err := fmt.Sscanf(line, "sent %d", &s.worker.sent); err == nil {
		close(s.finished)
		return
	}
	var topic string
	var partition int32
	var offset int64
	var number int
	if _, err := fmt.Sscanf(line, "acked %s %d %d %d", &topic, &partition, &offset, &number); err != nil {
		s.faultRun.t.Errorf("%s: %s", s.worker.name, line)
		return
	}
	s.acked[topic][partition][offset] = number
	if topic == keptTopic {
		s.faultRun.ledger.acknowledged(partition, offset, ledger.Stamp{Number: number})
		s.worker.progress.Add(1)
	}
}

func (s *stamper) finish() {
	s.process.Say(s.faultRun.t, "finish")
	s.process.Wait(s.faultRun.t, waitTimeout)
	<-s.finished
}

// readRemaining reads what is left of a topic, and checks that each record is at its acknowledged
// offset. It returns the offsets of each partition.
func (l *faultRun) readRemaining(topic string, acked *acknowledgements) (present [partitions]map[int64]bool) {
	l.t.Helper()
	starts := map[int32]kgo.Offset{}
	for partition := range int32(partitions) {
		starts[partition] = kgo.NewOffset().AtStart()
	}
	logs := readAll(l.t, l.cluster.Bootstrap(), topic,
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: starts}), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	for partition, log := range logs {
		present[partition] = map[int64]bool{}
		for _, r := range log {
			present[partition][r.Offset] = true
			stamp, err := ledger.Parse(r.Value)
			if number, known := acked[partition][r.Offset]; err != nil || !known || stamp.Number != number {
				l.t.Errorf("%s-%d has %v at offset %d, which was acknowledged for record %d: %v", topic, partition, stamp, r.Offset, number, err)
			}
		}
	}
	return present
}

// judgeRetention wants every record from the log start on, and at least retention.bytes of them.
func (l *faultRun) judgeRetention(acked *acknowledgements) {
	l.t.Helper()
	present := l.readRemaining(expiringTopic, acked)
	starts, err := kadm.NewClient(connect(l.t, l.cluster.Bootstrap())).ListStartOffsets(l.t.Context(), expiringTopic)
	if err != nil || starts.Error() != nil {
		l.t.Fatal(err, starts.Error())
	}
	for partition, numbers := range acked {
		start, end := starts[expiringTopic][int32(partition)].Offset, int64(len(numbers))
		if start == 0 || (end-start)*(stampedBytes+batchOverhead) < retentionBytes {
			l.t.Errorf("%s-%d has the offsets from %d to %d", expiringTopic, partition, start, end)
		}
		for offset := start; offset < end; offset++ {
			if !present[partition][offset] {
				l.t.Errorf("%s-%d lacks offset %d", expiringTopic, partition, offset)
			}
		}
	}
}

// judgeCompaction wants the latest record of each key, and fewer records than were written.
func (l *faultRun) judgeCompaction(acked *acknowledgements) {
	l.t.Helper()
	present := l.readRemaining(compactedTopic, acked)
	for partition, numbers := range acked {
		latest := map[int]int64{}
		for offset, number := range numbers {
			latest[number%stampedKeys] = max(latest[number%stampedKeys], offset)
		}
		for key, offset := range latest {
			if !present[partition][offset] {
				l.t.Errorf("%s-%d lacks offset %d, the latest of key %d", compactedTopic, partition, offset, key)
			}
		}
		if len(present[partition]) == len(numbers) {
			l.t.Errorf("%s-%d was not compacted", compactedTopic, partition)
		}
	}
}
