package mirror

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// shortTimers let seconds stand for weeks in both clusters.
var shortTimers = map[string]string{
	"log.retention.check.interval.ms": "500", "log.cleaner.backoff.ms": "500", "log.cleaner.delete.retention.ms": "1000",
	"producer.id.expiration.ms": "2000", "producer.id.expiration.check.interval.ms": "500", "transactional.id.expiration.ms": "5000",
	"transaction.remove.expired.transaction.cleanup.interval.ms": "1000", "offsets.retention.check.interval.ms": "1000",
}

// lateReturn is the way back of one topic. Its name is also that of its group, and of the push's
// transactional id.
type lateReturn struct {
	*wayBack
	topic string
}

// Each topic is migrated with the records a and b. Then timers run out, and it is pushed.
func TestPushAfterExpiry(t *testing.T) {
	testtier.Nightly(t)
	table := []string{"cleanup.policy=compact", "segment.ms=500", "min.cleanable.dirty.ratio=0"}
	topics := map[string]struct {
		play     func(lateReturn)
		settings []string
	}{
		"emptied":     {play: lateReturn.emptiedTarget},
		"accepted":    {play: lateReturn.acceptedGap},
		"gap":         {play: lateReturn.retentionGap},
		"old":         {play: lateReturn.expiredUnreadRecords},
		"offsets":     {play: lateReturn.expiringOffsets},
		"producer":    {play: lateReturn.expiredProducer},
		"refused":     {play: lateReturn.refusedRecords},
		"overwritten": {lateReturn.overwrittenKeys, table},
		"stalled":     {lateReturn.stalledFollower, table},
	}
	settings, options := maps.Clone(shortTimers), sourceOptions()
	maps.Copy(settings, map[string]string{
		"offsets.retention.minutes": "1", "log.initial.task.delay.ms": "0", "log.flush.interval.messages": "1000000",
		"log.cleaner.dedupe.buffer.size": "2000000", "group.initial.rebalance.delay.ms": "3000",
	})
	kafka := startKafka(t, harness.Java44, settings)
	maps.Copy(options.Overrides, shortTimers)
	options.Decodes = append(options.Decodes, "timestamp-lookup")
	kaas, _ := startKaas(t, options)
	for name, topic := range topics {
		kafka.createTopic(name, 1, topic.settings...)
		kafka.write(name, 0, "a", "b")
	}
	mirrorcli.Create(t, kafka.address, kaas.address).Run("promote", "--all")

	var all sync.WaitGroup // they mostly wait, so -parallel need not limit them
	for name, topic := range topics {
		all.Go(func() {
			t.Run(name, func(t *testing.T) {
				properties := mirrorcli.Properties(t, "bootstrap.servers="+kafka.address)
				topic.play(lateReturn{&wayBack{t: t, kafka: connect(t, kafka.address), kaas: connect(t, kaas.address), properties: properties}, name})
			})
		})
	}
	all.Wait()
}

func (l lateReturn) emptyTarget() {
	l.kaas.write(l.topic, 0, "c")
	l.kaas.commit(l.topic, l.topic, 1)
	l.set(l.kafka, "retention.ms=1000")
	l.until("retention has emptied Kafka's topic", func() bool { return l.kafka.starts(l.topic)[0] == 2 })
}

func (l lateReturn) emptiedTarget() {
	l.emptyTarget()
	l.expect("", 1, "--accept-gaps", "--new-offsets")
	l.expect("--new-offsets .*", 0, "has new offsets", "kaas mirror delete old")
	l.kafka.wantLog(l.topic, "2:a", "3:b", "4:c")
	l.wantNext(l.topic, "b")
}

func (l lateReturn) acceptedGap() {
	l.emptyTarget()
	l.expect("--accept-gaps .*", 0)
	l.kafka.wantLog(l.topic, "2:c")
	l.wantNext(l.topic, "c")
	l.expect("", 1, "--accept-gaps")
}

func (l lateReturn) retentionGap() {
	const start, kept = 101_002, 300_000
	l.kaas.write(l.topic, 0, make([]string, start-2)...)
	l.kaas.write(l.topic, 0, slices.Repeat([]string{"kept"}, kept)...)
	l.kaas.deleteRecords(l.topic, start)
	l.expect("", 0, "101000")
	if log := l.kafka.records(l.topic)[0]; len(log) != 2+kept || log[2].Offset != start {
		l.t.Errorf("Kafka has %d records, the third at offset %d", len(log), log[2].Offset)
	}
}

// kaas keeps an expired record for its segment's sake. On Kafka it would have a segment of its own.
func (l lateReturn) expiredUnreadRecords() {
	l.send(&kgo.Record{Value: []byte("old"), Timestamp: time.Now().AddDate(0, -1, 0)})
	l.kaas.commit(l.topic, l.topic, 2)
	l.kaas.deleteRecords(l.topic, 2)
	l.set(l.kafka, "retention.ms=1000")
	l.until("retention has emptied Kafka's topic", func() bool { return l.kafka.starts(l.topic)[0] == 2 })
	l.expect("", 1, "retention.ms", "group old")
	l.set(l.kaas, "retention.ms=-1")
	l.expect("", 0)
	l.wantNext(l.topic, "old")
}

// Kafka counts from the last member's departure, or from the commit if there was no member.
func (l lateReturn) expiringOffsets() {
	member := l.kafka.newClient(kgo.ConsumerGroup("with-members"), kgo.ConsumeTopics(l.topic), kgo.DisableAutoCommit())
	must.Succeed(l.t, member.CommitRecords(l.t.Context(), member.PollRecords(bounded(l.t), 1).Records()...))
	member.Close()
	l.kafka.commit("idle", l.topic, 1)
	l.kafka.commit("not-pushed", l.topic, 1)
	l.kaas.write(l.topic, 0, "c")
	l.kaas.commit("with-members", l.topic, 2)
	l.kaas.commit("idle", l.topic, 1)
	l.expect("", 0, "offsets.retention.minutes")
	l.until("the offsets from before the push have expired", func() bool {
		groups, err := l.kafka.admin.ListGroups(l.t.Context())
		return err == nil && !slices.Contains(groups.Groups(), "not-pushed")
	})
	if idle, other := l.kafka.committed("idle", l.topic), l.kafka.committed("with-members", l.topic); idle != 1 || other != 2 {
		l.t.Fatalf("the groups are at the offsets %d and %d, want 1 and 2", idle, other)
	}
	l.wantNext("with-members", "c")
}

// After an expiry, the next write is once a record, once a marker, and once from a new command.
func (l lateReturn) expiredProducer() {
	follower := harness.Launch(l.t, l.command("--follow"), nil)
	for i, commit := range []kgo.TransactionEndTry{true, true, false} {
		client := l.kaas.newClient(kgo.TransactionalID("application"))
		must.Succeed(l.t, client.BeginTransaction())
		produce(l.t, client, l.topic, 0, "c")
		must.Succeed(l.t, client.EndTransaction(l.t.Context(), commit))
		l.until("the marker is written", func() bool { return l.kaas.ends(l.topic)[0] == int64(4+3*i) })
		l.kaas.write(l.topic, 0, "d")
		l.kafka.catchUp(l.kaas, l.topic)
		l.until("Kafka has expired both ids", func() bool {
			producers, err := l.kafka.admin.DescribeProducers(l.t.Context(), kadm.TopicsSet{l.topic: {0: {}}})
			transactions, listErr := l.kafka.admin.ListTransactions(l.t.Context(), nil, nil)
			return err == nil && listErr == nil && len(producers.SortedProducers()) == 0 && !slices.Contains(transactions.TransactionalIDs(), l.topic)
		})
	}
	follower.Terminate(l.t, mirrorcli.Timeout)
	follower.Succeeded(l.t)
	l.kaas.write(l.topic, 0, "e")
	l.expect("", 0)
	l.kafka.wantLog(l.topic, "0:a", "1:b", "2:c", "4:d", "5:c", "7:d", "10:d", "11:e")
}

func (l lateReturn) refusedRecords() {
	l.set(l.kaas, "message.timestamp.after.max.ms=172800000")
	l.send(&kgo.Record{Key: []byte("past"), Timestamp: time.Now().Add(-24 * time.Hour)})
	l.send(&kgo.Record{Key: []byte("future"), Timestamp: time.Now().Add(24 * time.Hour)})
	l.send(&kgo.Record{Key: []byte("compressed"), Value: make([]byte, 500_000)})
	l.send(&kgo.Record{Value: []byte("without a key")})
	l.set(l.kaas, "message.timestamp.after.max.ms=1000", "max.message.bytes=100000", "cleanup.policy=compact", "min.compaction.lag.ms=864000000")
	l.set(l.kafka, "message.timestamp.before.max.ms=1000", "max.message.bytes=100000", "compression.type=uncompressed")
	refuses := func(setting string) {
		l.t.Helper()
		l.run("--dry-run", 1, setting)
		l.run("--timeout 10s", 1, setting)
	}
	refuses("message.timestamp.before.max.ms")
	l.set(l.kafka, "message.timestamp.before.max.ms=864000000")
	refuses("topic's message.timestamp.after.max.ms")
	l.set(l.kafka, "message.timestamp.after.max.ms=864000000")
	refuses("topic's max.message.bytes")
	l.set(l.kafka, "compression.type=producer", "max.decompressed.message.bytes=400000")
	refuses("max.decompressed.message.bytes")
	l.set(l.kafka, "max.decompressed.message.bytes=600000")
	refuses("has no key")
	l.set(l.kaas, "cleanup.policy=delete")
	l.expect("", 0)
	if got := len(l.kafka.records(l.topic)[0]); got != 6 {
		l.t.Errorf("Kafka has %d records, want 6", got)
	}
}

func (l lateReturn) overwrittenKeys() {
	l.compactUntil(func(log []*kgo.Record) bool { return log[1].Offset > 10 })
	l.set(l.kafka, "min.compaction.lag.ms=3600000") // it keeps the markers for the reader below
	l.expect("", 0, "kafka-go", "--new-offsets")
	got, want := l.kafka.records(l.topic)[0], l.kaas.records(l.topic)[0]
	if string(got[0].Key) != "a" || got[len(got)-1].Offset != want[len(want)-1].Offset {
		l.t.Errorf("Kafka begins with %s, and ends at offset %d", got[0].Key, got[len(got)-1].Offset)
	}
	reader := kafkago.NewReader(kafkago.ReaderConfig{Brokers: []string{l.kafka.address}, Topic: l.topic, MaxWait: time.Second})
	defer reader.Close()
	must.Succeed(l.t, reader.SetOffset(2))
	if message, err := reader.ReadMessage(bounded(l.t)); err != nil || message.Offset != 2 {
		l.t.Errorf("the warning is outdated: kafka-go skips the marker, and reads offset %d (%v)", message.Offset, err)
	}
}

func (l lateReturn) stalledFollower() {
	follower := harness.Launch(l.t, l.command("--follow"), nil)
	l.kaas.write(l.topic, 0, "c")
	l.kafka.catchUp(l.kaas, l.topic)
	follower.Freeze()
	l.send(&kgo.Record{Key: []byte("a")})
	l.compactUntil(func(log []*kgo.Record) bool {
		return !slices.ContainsFunc(log, func(r *kgo.Record) bool { return string(r.Key) == "a" })
	})
	follower.Thaw()
	l.until("the command has gone on", func() bool { return follower.Left() || l.kafka.ends(l.topic)[0] > 3 })
	l.expect("", 1, "delete.retention.ms")
	wantText(l.t, follower.Errors(), "delete.retention.ms")
}

// compactUntil overwrites the key b on kaas.
func (l lateReturn) compactUntil(done func(log []*kgo.Record) bool) {
	l.until("kaas has compacted the topic", func() bool {
		l.kaas.write(l.topic, 0, "b")
		return done(l.kaas.records(l.topic)[0])
	})
}

func (l lateReturn) until(what string, done func() bool) {
	l.t.Helper()
	poll := time.Tick(500 * time.Millisecond)
	testwait.Until(l.t, mirrorcli.Timeout, what, func() bool {
		<-poll
		return done()
	})
}

func (l lateReturn) send(r *kgo.Record) {
	l.t.Helper()
	r.Topic = l.topic
	must.Succeed(l.t, l.kaas.newClient().ProduceSync(bounded(l.t), r).FirstErr())
}

// set waits until the broker shows the settings, which Kafka applies after it has answered.
func (l lateReturn) set(s *site, settings ...string) {
	l.t.Helper()
	s.kaas(append([]string{"config", "set", "-t", l.topic}, settings...)...)
	l.until("the settings apply", func() bool {
		described, err := s.admin.DescribeTopicConfigs(l.t.Context(), l.topic)
		return err == nil && slices.ContainsFunc(described[0].Configs, func(c kadm.Config) bool { return c.Key+"="+c.MaybeValue() == settings[0] })
	})
}

func (l lateReturn) command(flags string) harness.Command {
	return l.push(strings.Fields(fmt.Sprintf("--topics %s --transactional-id %[1]s %s", l.topic, flags))...)
}

// expect requires the same result of a dry run and of the push.
func (l lateReturn) expect(flags string, status int, texts ...string) {
	l.t.Helper()
	l.run(flags+" --dry-run", status, texts...)
	l.run(flags, status, texts...)
}

func (l lateReturn) run(flags string, status int, texts ...string) {
	l.t.Helper()
	result := l.command(flags).Try(l.t)
	if l.t.Logf("push %s\n%s%s", flags, result.Output, result.Errors); result.Status != status {
		l.t.Fatalf("exit code %d, want %d", result.Status, status)
	}
	for _, text := range texts {
		wantText(l.t, result.Output+result.Errors, text)
	}
}

// wantNext starts an application on Kafka. It fails where a default client would skip to the end.
func (l lateReturn) wantNext(group, want string) {
	l.t.Helper()
	member := l.kafka.newClient(kgo.ConsumerGroup(group), kgo.ConsumeTopics(l.topic), kgo.DisableAutoCommit(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtCommitted()))
	defer member.Close()
	fetched := member.PollRecords(bounded(l.t), 1)
	if must.Succeed(l.t, fetched.Err()); string(fetched.Records()[0].Value) != want {
		l.t.Errorf("group %s continues with %q, want %q", group, fetched.Records()[0].Value, want)
	}
}
