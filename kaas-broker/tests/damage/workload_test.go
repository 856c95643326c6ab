package damage

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// The topics, each with one partition.
const (
	orders   = "orders"   // rolled segments, and deleted records
	payments = "payments" // committed, aborted and open transactions
	prices   = "prices"   // compacted
	clicks   = "clicks"   // its tail is only in the journal and the write buffer
	uploads  = "uploads"  // its tail is not in the journal, and it has moved to the second volume
)

var topics = []string{orders, payments, prices, clicks, uploads}

const (
	recordSize = 1500     // so that segments have several pages
	directSize = 40 << 10 // too large for the journal
	group      = "billing"
)

// The ways in which the broker ends before the damage.
const (
	cleanStop = "clean stop"
	kill      = "kill"
	powerCut  = "power cut"
)

// lastSecond is enough for a broker to store its log ends. A loss of later records is undetectable.
const lastSecond = 1100 * time.Millisecond

var stops = []string{cleanStop, kill, powerCut}

// history is what one run of the workload leaves.
type history struct {
	images       map[string]image // by stop
	earlier      map[string]image // by the damages that put a part of them back
	acknowledged facts
	ended        time.Time

	sender          producer // of clicks
	lastClick       int64
	open            producer // has a transaction open in payments
	highestProducer int64
}

type workload struct {
	*running
	*history
	t *testing.T
}

// populate runs two brokers in turn, so that logs have state both in their manifests and behind them.
func populate(t *testing.T, seed uint64) *history {
	w := &workload{t: t, history: &history{images: map[string]image{}, earlier: map[string]image{}}}
	disks := map[string]*faultfs.Crash{dataVolume: faultfs.NewCrash(0), bulkVolume: faultfs.NewCrash(0)}
	log := &warnings{}
	run := func(work func(), overrides ...string) {
		var err error
		w.running, err = start(volumes{dataVolume: disks[dataVolume], bulkVolume: disks[bulkVolume]}, log, overrides...)
		must.Succeed(t, err)
		defer func() { must.Succeed(t, w.stop()) }()
		work()
	}
	run(w.first, "log.cleaner.backoff.ms=500")
	w.earlier[copyBeforeRestart] = survivors(t, disks, faultfs.SurviveAll)
	run(func() {
		w.write(orders, 1, recordSize)
		w.write(uploads, 1, directSize)
		w.earlier[olderCopy] = survivors(t, disks, faultfs.SurviveAll)
		w.second()
		time.Sleep(lastSecond)
		w.acknowledged = w.read()
		w.images[kill] = survivors(t, disks, faultfs.SurviveAll)
		w.images[powerCut] = survivors(t, disks, faultfs.SurviveNone)
		if seed%2 == 0 {
			w.images[powerCut] = survivors(t, disks, faultfs.SurviveSeeded(seed))
		}
	}, "kaas.commit.interval.ms=1") // journals commits that do not overlap, too
	w.images[cleanStop], w.ended = survivors(t, disks, faultfs.SurviveAll), time.Now()
	return w.history
}

func (w *workload) first() {
	segments := map[string]string{"segment.bytes": "10000", "index.interval.bytes": "1", "retention.ms": "604800000"}
	w.createTopic(orders, segments)
	w.createTopic(payments, segments)
	w.createTopic(prices, map[string]string{"cleanup.policy": "compact", "segment.bytes": "10000", "min.cleanable.dirty.ratio": "0.01"})
	w.createTopic(clicks, nil)
	w.createTopic(uploads, nil)
	w.createTopic("deleted", nil)
	w.write("deleted", 1, recordSize)
	must.Succeed(w.t, w.do(&kmsg.DeleteTopicsRequest{TimeoutMillis: timeoutMillis, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new("deleted")}}}))

	w.write(orders, 20, recordSize)
	must.Succeed(w.t, w.do(&kmsg.DeleteRecordsRequest{TimeoutMillis: timeoutMillis, Topics: []kmsg.DeleteRecordsRequestTopic{{
		Topic: orders, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 2}},
	}}}))
	w.write(prices, 4, recordSize)
	w.write(prices, 10, recordSize) // the same keys again
	w.write(uploads, 3, recordSize)
	for i := range 8 {
		w.endedTransaction(i)
	}
	w.commit(orders, 5)
	must.Succeed(w.t, w.do(&kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
		{Name: "ada", Mechanism: 1, Iterations: 4096, Salt: []byte("salt"), SaltedPassword: make([]byte, 32)},
	}}))
	must.Succeed(w.t, w.createACL(kmsg.ACLPermissionTypeAllow, "*"))
	w.move(uploads)
	time.Sleep(10 * time.Second) // for the move and for compaction
}

func (w *workload) second() {
	w.write(orders, 2, recordSize)
	w.write(uploads, 1, directSize)
	w.endedTransaction(8)
	w.endedTransaction(9)
	open := w.producer(new("open"))
	must.Succeed(w.t, w.transact(payments, open, "open"))
	w.open = *open
	w.commit(clicks, 3)
	must.Succeed(w.t, w.createACL(kmsg.ACLPermissionTypeDeny, payments))
	w.sender, w.lastClick = w.write(clicks, 10, recordSize)
}

func (w *workload) createTopic(name string, settings map[string]string) {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 1, ReplicationFactor: 1}
	for key, value := range settings {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	must.Succeed(w.t, w.do(&kmsg.CreateTopicsRequest{TimeoutMillis: timeoutMillis, Topics: []kmsg.CreateTopicsRequestTopic{topic}}))
}

func (w *workload) move(topic string) {
	must.Succeed(w.t, w.do(&kmsg.AlterReplicaLogDirsRequest{Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{
		Dir: "/" + bulkVolume, Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: topic, Partitions: []int32{0}}},
	}}}))
}

func (w *workload) producer(transactionalID *string) *producer {
	p, err := w.newProducer(transactionalID)
	must.Succeed(w.t, err)
	w.highestProducer = max(w.highestProducer, p.id)
	return p
}

// write produces records with a new idempotent producer, and returns it and the last offset. It
// alternates between acks=all and acks=1, which make the same promise.
func (w *workload) write(topic string, count, size int) (_ producer, last int64) {
	p := w.producer(nil)
	for i := range count {
		var err error
		p.acks = []int16{-1, 1}[i%2]
		last, err = w.produce(topic, p, fmt.Sprint("key ", i), size)
		must.Succeed(w.t, err)
		time.Sleep(2 * time.Millisecond) // each record has a timestamp of its own
	}
	return *p, last
}

// endedTransaction commits even numbers, and aborts odd ones.
func (w *workload) endedTransaction(number int) {
	p := w.producer(new("ended"))
	must.Succeed(w.t, w.transact(payments, p, fmt.Sprint("transaction ", number)))
	must.Succeed(w.t, w.end(p, number%2 == 0))
}

func (w *workload) commit(topic string, offset int64) {
	must.Succeed(w.t, w.do(&kmsg.OffsetCommitRequest{Group: group, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
		Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset, LeaderEpoch: -1}},
	}}}))
}

func (c *client) createACL(permission kmsg.ACLPermissionType, topic string) error {
	return c.do(&kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
		Principal: "User:ada", Host: "*", PermissionType: permission, Operation: kmsg.ACLOperationRead,
		ResourceType: kmsg.ACLResourceTypeTopic, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, ResourceName: topic,
	}}})
}
