package transcripts

import (
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// transactionV2Scripts are about the second transaction protocol (KIP-890).
func transactionV2Scripts() []Script {
	unverified := shortTransactions()
	unverified["transaction.partition.verification.enable"] = "false"
	unverified["transaction.max.timeout.ms"] = "60000"
	delete(unverified, "transactional.id.expiration.ms")
	return []Script{
		{Name: "txn2-end", Kafka: kafka43, Run: endTxnV2Script},
		{Name: "txn2-writes", Kafka: kafka43, Run: writesV2Script},
		{Name: "txn2-mixed", Kafka: kafka43, Run: mixedProtocolsScript},
		{Name: "txn2-admin", Kafka: kafka43, Run: adminV2Script},
		{Name: "txn2-timeouts", Kafka: kafka43, Run: timeoutsV2Script, Settings: unverified},
		{Name: "txn2-exhaustion", Kafka: kafka43, Run: exhaustionV2Script, Settings: map[string]string{"log.flush.interval.messages": "1000000"}, Many: true},
	}
}

// next is the producer after one transaction of the second protocol.
func (p producer) next() producer { return p.at(p.epoch + 1) }

// begunV2 writes the first record of a transaction to partition 0, without adding it.
func (t *Talk) begunV2(p producer, topic string) {
	t.test.Helper()
	response := t.Prepare(12, produceIn(p, topic, 0, p.part(0, "a"))).(*kmsg.ProduceResponse)
	t.worked("produce to "+topic, response.Topics[0].Partitions[0].ErrorCode)
}

// endV2 records the end of a transaction, waits for its markers, and returns the next producer.
func (t *Talk) endV2(name string, p producer, commit bool) producer {
	t.test.Helper()
	t.Ask(name, 5, ended(p, commit))
	t.Completed(p.transactional)
	return p.next()
}

func endTxnV2Script(t *Talk) {
	const topic = "txn2-end"
	id := t.Topic(topic, 1)
	t.second(topic+"-first", "first") // takes producer id 0, which would be recorded as unset
	p := t.second(topic, "producer")
	for _, stranger := range strangers(p) {
		t.AskEach(stranger.name, 4, 5, ended(stranger.producer, false))
	}
	t.AskEach("a commit before anything has begun", 4, 5, ended(p, true))
	t.Ask("an abort before anything has begun", 4, ended(p, false))
	t.endV2("an abort before anything has begun", p, false)
	t.Ask("the empty abort again", 5, ended(p, false))
	t.Ask("after the empty abort", 0, describeTransactions(topic))
	p = p.next()
	for _, commit := range []bool{true, false} {
		outcome := map[bool]string{true: "commit", false: "abort"}[commit]
		t.begunV2(p, topic)
		for _, stranger := range strangers(p) {
			t.Ask(outcome+" by "+stranger.name, 5, ended(stranger.producer, commit))
		}
		next := t.endV2(outcome, p, commit)
		t.AskEach(outcome+" again", 4, 5, ended(p, commit))
		t.Ask(outcome+", then the opposite", 5, ended(p, !commit))
		t.Ask(outcome+", then an epoch two below", 5, ended(p.at(p.epoch-1), commit))
		t.Ask(outcome+", then an empty commit", 5, ended(next, true))
		t.Ask("producers after "+outcome, 0, describeProducers(topic, 0))
		p = t.endV2(outcome+", then an empty abort", next, false)
	}
	t.begunV2(p, topic)
	t.endV2("the last commit", p, true)
	t.Ask("a producer that missed the response returns", 5, returning(p))
	t.Ask("its commit after that", 5, ended(p, true))
	t.Ask("the committed records", 12, committedFrom(topic, id, 0, 0))
}

func writesV2Script(t *Talk) {
	const topic, group = "txn2-writes", "txn2-writes"
	t.Topic(topic, 3)
	t.Coordinated(group)
	p := t.second(topic, "producer")
	for _, stranger := range strangers(p) {
		if stranger.id >= 0 {
			t.AskEach("records of "+stranger.name, 11, 12, produceIn(stranger.producer, topic, 0, stranger.part(0, "a")))
		}
		t.AskEach("offsets of "+stranger.name, 4, 5, staging(stranger.producer, group, topic, 0, 5))
	}
	t.AskEach("records that were not added", 11, 12, produceIn(p, topic, 0, p.part(0, "a")))
	t.Ask("a first batch that begins behind 0", 12, produceIn(p, topic, 1, p.part(5, "b")))
	t.Ask("an unknown partition", 12, produceIn(p, topic, 9, p.part(0, "b")))
	t.Ask("the partitions that were added", 0, describeTransactions(topic))
	t.Ask("a verification", 5, verifyingIn(p, topic, 0, 2))
	t.Ask("the next batch", 12, produceIn(p, topic, 0, p.part(1, "b")))
	t.AskEach("offsets that were not added", 4, 5, staging(p, group, topic, 0, 5))
	next := t.endV2("the commit", p, true)
	t.Ask("a late batch", 12, produceIn(p, topic, 0, p.part(2, "late")))
	t.Ask("the last batch again", 12, produceIn(p, topic, 0, p.part(1, "b")))
	t.Ask("a late batch for another partition", 12, produceIn(p, topic, 2, p.part(0, "late")))
	t.Ask("late offsets", 5, staging(p, group, topic, 0, 6))
	t.Ask("nothing late has begun a transaction", 0, describeTransactions(topic))
	t.Ask("the old sequence in the new epoch", 12, produceIn(next, topic, 0, next.part(2, "c")))
	t.Ask("sequence 0 in the new epoch", 12, produceIn(next, topic, 0, next.part(0, "c")))
	t.Ask("a late batch beside the next transaction", 12, produceIn(p, topic, 0, p.part(2, "late")))
	t.Ask("offsets of the next transaction", 5, staging(next, group, topic, 0, 7))
	t.endV2("the abort", next, false)
	t.Ask("the committed offsets", 8, fetchingAll(group))
	t.Ask("producers", 0, describeProducers(topic, 0, 1, 2))
	t.Ask("all records", 11, fetchFrom(topic, 0))
}

// verifyingIn asks whether partitions are part of a transaction.
func verifyingIn(p producer, topic string, partitions ...int32) *kmsg.AddPartitionsToTxnRequest {
	request := adding(p, topic, partitions...)
	request.Transactions[0].VerifyOnly = true
	return request
}

func mixedProtocolsScript(t *Talk) {
	const topic = "txn2-mixed"
	id := t.Topic(topic, 1)
	p := t.second(topic, "producer")
	t.Begun(p, topic, 0, 0, "first")
	t.Ask("a group in the first protocol", 4, addingGroup(p, topic))
	t.Ask("a commit in the first protocol", 4, ended(p, true))
	t.Completed(topic)
	t.Ask("the second protocol in the same epoch", 12, produceIn(p, topic, 0, p.part(1, "second")))
	p = t.endV2("a commit in the second protocol", p, true)
	t.Begun(p, topic, 0, 0, "first, second")
	p = t.endV2("the second protocol ends what the first began", p, true)
	t.begunV2(p, topic)
	t.Ask("the first protocol ends what the second began", 4, ended(p, false))
	t.Completed(topic)
	t.Ask("the transaction after that", 0, describeTransactions(topic))
	t.Ask("an abort of the epoch before", 5, ended(p.at(p.epoch-1), false))
	t.Ask("another transaction", 12, produceIn(p, topic, 0, p.part(1, "open")))
	t.Ask("its producer returns", 5, returning(p))
	t.Completed(topic)
	t.Ask("its producer returns again", 5, returning(p))
	p = p.next()
	t.begunV2(p, topic)
	t.Ask("a successor registers", 5, initializing(topic))
	t.Completed(topic)
	t.Ask("a successor registers again", 5, initializing(topic))
	t.Ask("the predecessor aborts", 5, ended(p, false))
	t.Ask("the predecessor returns", 5, returning(p))
	t.Ask("the committed records", 12, committedFrom(topic, id, 0, 0))
}

func adminV2Script(t *Talk) {
	const topic = "txn2-admin"
	t.Topic(topic, 1)
	idle, open := t.transactional(topic+"-idle", "idle"), t.second(topic+"-open", "open")
	t.begunV2(open, topic)
	list := func(ms int64, pattern string) *kmsg.ListTransactionsRequest {
		request := listTransactions()
		request.ProducerIDFilters = []int64{idle.id, open.id} // the broker is shared
		request.DurationFilterMillis, request.TransactionalIDPattern = ms, &pattern
		return request
	}
	for t.Prepare(0, listTransactions()).(*kmsg.ListTransactionsResponse).ErrorCode == kerr.CoordinatorLoadInProgress.Code {
		time.Sleep(50 * time.Millisecond) // the broker has just started
	}
	time.Sleep(5 * time.Millisecond) // durations are whole milliseconds
	t.AskEach("no duration", 1, 2, list(-1, ""))
	t.AskEach("longer than no time", 1, 2, list(0, ""))
	t.AskEach("longer than an hour", 1, 2, list(3_600_000, ""))
	t.AskEach("longer than any time", 1, 2, list(1<<63-1, ""))
	for _, pattern := range []string{".*-open", "open", "txn2", "txn2|txn2-admin-idle", "txn2.*?", "(?i)TXN2.*N", "(", "a)|(b", "(?=t).*"} {
		t.Ask("pattern "+pattern+" alone", 2, list(-1, pattern))
	}
	t.Ask("a long pattern", 2, list(-1, strings.Repeat("a", 1025)))
	marker := func(p producer, version int8) *kmsg.WriteTxnMarkersRequest {
		request := marking(p, false, farEpoch, topic, 0)
		request.Markers[0].TransactionVersion = version
		return request
	}
	t.Ask("a marker that does not raise the epoch", 2, marker(open, 2))
	t.Ask("a marker that raises the epoch", 2, marker(open.next(), 2))
	t.Ask("the same marker again", 2, marker(open.next(), 2))
	t.Ask("a marker of the first protocol with a lower epoch", 2, marker(open, 1))
	t.Ask("producers", 0, describeProducers(topic, 0))
}

// timeoutsV2Script runs without verification, which must not keep writes from being added.
func timeoutsV2Script(t *Talk) {
	const topic, group = "txn2-timeouts", "txn2-timeouts"
	id := t.Topic(topic, 1)
	t.Coordinated(group)
	p := t.brief(topic, 700)
	t.Ask("offsets", 5, staging(p, group, topic, 0, 5))
	t.Ask("records", 12, produceIn(p, topic, 0, p.part(0, "a")))
	t.Completed(topic)
	t.Ask("the transaction when it has timed out", 0, describeTransactions(topic))
	t.Ask("committed records when it has timed out", 12, committedFrom(topic, id, 0, 0))
	stable := fetching(group, topic, 0)
	stable.RequireStable = true
	t.Ask("offsets when it has timed out", 8, stable)
	t.Ask("more records", 12, produceIn(p, topic, 0, p.part(1, "b")))
	t.Ask("more offsets", 5, staging(p, group, topic, 0, 6))
	t.Ask("a commit that is late", 5, ended(p, true))
	t.Ask("an abort that is late", 5, ended(p, false))
	t.Ask("the producer returns", 5, returning(p))
	t.Ask("the next transaction", 12, produceIn(p.next(), topic, 0, p.next().part(0, "c")))
	t.endV2("its commit", p.next(), true)
}

func exhaustionV2Script(t *Talk) {
	const topic = "txn2-exhaustion"
	id := t.Topic(topic, 2)
	p := t.aged(topic, "old", lastEpoch-1)
	t.begunV2(p, topic)
	p = t.endV2("a commit into the last epoch", p, true)
	t.begunV2(p, topic)
	// The first response is not recorded, because the new producer id has no name before it.
	response := t.Prepare(5, ended(p, true)).(*kmsg.EndTxnResponse)
	for response.ErrorCode == kerr.ConcurrentTransactions.Code {
		response = t.Prepare(5, ended(p, true)).(*kmsg.EndTxnResponse)
	}
	t.worked("commit at the last epoch", response.ErrorCode)
	t.Producer(response.ProducerID, "new")
	fresh := producer{topic, response.ProducerID, response.ProducerEpoch}
	t.Completed(topic)
	t.Ask("the commit at the last epoch again", 5, ended(p, true))
	t.Ask("the opposite", 5, ended(p, false))
	t.Ask("the transaction", 0, describeTransactions(topic))
	t.Ask("producers", 0, describeProducers(topic, 0))
	t.Ask("a late batch", 12, produceIn(p, topic, 0, p.part(1, "late")))
	t.Ask("a late batch for another partition", 12, produceIn(p, topic, 1, p.part(0, "late")))
	t.Ask("the old producer returns", 5, returning(p))
	t.begunV2(fresh, topic)
	t.endV2("a commit with the new id", fresh, true)
	t.Ask("the committed records", 12, committedFrom(topic, id, 0, 0))
}
