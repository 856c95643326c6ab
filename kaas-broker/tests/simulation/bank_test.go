package simulation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// The topics of a bank.
const (
	// transfersTopic has two records for each transfer, with opposite amounts.
	transfersTopic = "transfers"
	// balancesTopic is compacted. A teller's transaction writes all its accounts.
	balancesTopic = "balances"
	// copiesTopic gets each committed record of transfersTopic once.
	copiesTopic = "copies"
	// chainTopic gets the numbers from 0 on, each after the acknowledgement of the one before, and in
	// the next partition. Retention deletes the older ones.
	chainTopic = "chain"
)

const (
	tellers       = 2
	tellersFunds  = 400
	firstBankHost = 50
)

// bank is clients whose records show whether partitions are from one instant.
type bank struct {
	*run

	chained atomic.Int64 // how many numbers are acknowledged

	mu        sync.Mutex
	committed []string // the transfers whose commit is acknowledged
}

func (b *bank) createTopics() bool {
	client := b.client(judge)
	defer client.Close()
	for _, topic := range []struct {
		name   string
		config map[string]*string
	}{
		{transfersTopic, nil},
		{copiesTopic, nil},
		{balancesTopic, map[string]*string{"cleanup.policy": new("compact"), "min.cleanable.dirty.ratio": new("0.01")}},
		{chainTopic, map[string]*string{"retention.bytes": new("3000")}},
	} {
		if _, err := kadm.NewClient(client).CreateTopic(context.Background(), partitions, 1, topic.config, topic.name); err != nil {
			b.t.Errorf("create topic %s: %v", topic.name, err)
			return false
		}
	}
	return true
}

// work returns when ctx has ended, and all clients have their answers.
func (b *bank) work(ctx context.Context) {
	var clients sync.WaitGroup
	for teller := range tellers {
		clients.Go(func() { b.transfer(ctx, teller) })
	}
	clients.Go(func() { b.chain(ctx) })
	clients.Go(func() { b.copyTransfers(ctx) })
	clients.Wait()
}

func (b *bank) chain(ctx context.Context) {
	client := b.client(firstBankHost)
	defer client.Close()
	for n := int64(0); ctx.Err() == nil; n++ {
		record := &kgo.Record{Topic: chainTopic, Partition: int32(n % partitions), Value: strconv.AppendInt(nil, n, 10)}
		if err := client.ProduceSync(context.Background(), record).FirstErr(); err != nil {
			b.t.Errorf("number %d of the chain: %v", n, err)
			return
		}
		b.chained.Add(1)
		time.Sleep(15 * time.Millisecond)
	}
}

func (b *bank) transfer(ctx context.Context, teller int) {
	random := rand.New(rand.NewPCG(b.seed, 500+uint64(teller)))
	for number := 0; ctx.Err() == nil; {
		client := b.client(firstBankHost+1+teller, kgo.TransactionalID(fmt.Sprint("teller-", teller)), kgo.TransactionTimeout(10*time.Second))
		for err := error(nil); err == nil && ctx.Err() == nil; number++ {
			id := fmt.Sprintf("%d.%d", teller, number)
			commit := random.IntN(6) > 0
			if err = transact(client, transferRecords(random, teller, id), commit); err == nil && commit {
				b.mu.Lock()
				b.committed = append(b.committed, id)
				b.mu.Unlock()
			}
			time.Sleep(randomDuration(random, 0, 100*time.Millisecond))
		}
		client.Close()
	}
}

func transferRecords(random *rand.Rand, teller int, id string) (records []*kgo.Record) {
	amount, order := 1+random.IntN(1000), random.Perm(partitions)
	for i, signed := range []int{-amount, amount} {
		records = append(records, &kgo.Record{Topic: transfersTopic, Partition: int32(order[i]), Key: []byte(id), Value: []byte(strconv.Itoa(signed))})
	}
	left := tellersFunds
	for account := range partitions {
		balance := left
		if account < partitions-1 {
			balance = random.IntN(left + 1)
		}
		left -= balance
		key := fmt.Appendf(nil, "%d.%d", teller, account)
		records = append(records, &kgo.Record{Topic: balancesTopic, Partition: int32(account), Key: key, Value: []byte(strconv.Itoa(balance))})
	}
	return records
}

func transact(client *kgo.Client, records []*kgo.Record, commit bool) error {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err // the next client aborts it
	}
	return client.EndTransaction(ctx, kgo.TransactionEndTry(commit))
}

// copyTransfers is an exactly-once pipeline, which resumes from its group's offsets.
func (r *run) copyTransfers(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(backoff) {
		session, err := kgo.NewGroupTransactSession(r.options(firstBankHost+1+tellers,
			kgo.TransactionalID("copier"), kgo.TransactionTimeout(10*time.Second), kgo.ConsumerGroup("copier"), kgo.ConsumeTopics(transfersTopic),
			kgo.FetchIsolationLevel(kgo.ReadCommitted()),
			kgo.SessionTimeout(3*time.Second), kgo.HeartbeatInterval(500*time.Millisecond), kgo.RebalanceTimeout(3*time.Second),
		)...)
		if err != nil {
			r.t.Errorf("%v", err)
			return
		}
		for err == nil && ctx.Err() == nil {
			err = copyFetched(session, session.PollFetches(ctx))
			time.Sleep(100 * time.Millisecond)
		}
		session.CloseAllowingRebalance()
	}
}

func copyFetched(session *kgo.GroupTransactSession, fetches kgo.Fetches) error {
	if fetches.NumRecords() == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if err := session.Begin(); err != nil {
		return err
	}
	var copies []*kgo.Record
	for record := range fetches.RecordsAll() {
		copies = append(copies, &kgo.Record{Topic: copiesTopic, Partition: record.Partition, Key: record.Key, Value: record.Value})
	}
	if err := session.ProduceSync(ctx, copies...).FirstErr(); err != nil {
		return err
	}
	_, err := session.End(ctx, kgo.TransactionEndTry(harness.StillHeld(session.Client(), fetches)))
	return err
}

// entry is a committed record.
type entry struct {
	offset int64
	key    string
	value  int64
}

// entries are the committed records of a topic, by partition.
type entries [partitions][]entry

// readCommitted reads a topic to its present end, so it waits for open transactions. It starts over
// if retention overtakes it, because an offset reset would look like lost records.
func (r *run) readCommitted(topic string) (all entries) {
	r.await("reading "+topic, func(ctx context.Context) {
		for overtaken := true; overtaken && ctx.Err() == nil; {
			all, overtaken = r.readFromStart(ctx, topic)
		}
	}, func() {})
	return all
}

func (r *run) readFromStart(ctx context.Context, topic string) (all entries, overtaken bool) {
	starts := map[int32]kgo.Offset{}
	for partition := range int32(partitions) {
		starts[partition] = kgo.NewOffset().AtStart()
	}
	client := r.client(judge, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: starts}),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	defer client.Close()
	left, next := map[int32]int64{}, map[int32]int64{}
	for partition, end := range ends(ctx, client, topic, partitions) {
		if end > 0 {
			left[int32(partition)] = end
		}
	}
	for len(left) > 0 && ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		for record := range fetches.RecordsAll() {
			if next[record.Partition] = record.Offset + 1; record.Offset+1 >= left[record.Partition] {
				delete(left, record.Partition)
			}
			if value, err := strconv.ParseInt(string(record.Value), 10, 64); !record.Attrs.IsControl() {
				all[record.Partition] = append(all[record.Partition], entry{record.Offset, string(record.Key), value})
				if err != nil {
					r.t.Errorf("%s: %v", topic, err)
				}
			}
		}
		for _, failed := range fetches.Errors() {
			if errors.Is(failed.Err, kerr.OffsetOutOfRange) {
				r.expectDeleted(ctx, client, topic, failed.Partition, next[failed.Partition])
				return all, true
			}
		}
	}
	return all, false
}

// expectDeleted wants the log start offset to have passed an offset that is out of range.
func (r *run) expectDeleted(ctx context.Context, client *kgo.Client, topic string, partition int32, offset int64) {
	starts, err := kadm.NewClient(client).ListStartOffsets(ctx, topic)
	start, _ := starts.Lookup(topic, partition)
	r.cluster.Notef("offset %d of %s-%d is out of range, and the log starts at %d", offset, topic, partition, start.Offset)
	if err = errors.Join(err, start.Err); err != nil || start.Offset <= offset {
		r.t.Errorf("offset %d of %s-%d is out of range, but the log starts at %d (error %v)", offset, topic, partition, start.Offset, err)
	}
}

// books is what a cluster has of a bank.
type books struct {
	transfers entries
	ids       map[string]bool // of the transfers
	chained   int64           // how many numbers of the chain it has had
	// retained and balances count the records that retention and compaction have left.
	retained, balances int
}

// audit reads a cluster without clients, and wants all its partitions to be from one instant.
func (r *run) audit(what string) books {
	b := books{transfers: r.readCommitted(transfersTopic), ids: map[string]bool{}}
	sums, counts := map[string]int64{}, map[string]int{}
	for _, partition := range b.transfers {
		for _, e := range partition {
			sums[e.key], counts[e.key], b.ids[e.key] = sums[e.key]+e.value, counts[e.key]+1, true
		}
	}
	for id, count := range counts {
		if count != 2 || sums[id] != 0 {
			r.t.Errorf("%s: transfer %s has %d records with the sum %d", what, id, count, sums[id])
		}
	}
	balances, funds := map[string]int64{}, map[string]int64{}
	for _, partition := range r.readCommitted(balancesTopic) {
		for _, e := range partition {
			balances[e.key] = e.value
			b.balances++
		}
	}
	for account, balance := range balances {
		teller, _, _ := strings.Cut(account, ".")
		funds[teller] += balance
	}
	for id := range b.ids {
		if teller, _, _ := strings.Cut(id, "."); funds[teller] != tellersFunds {
			r.t.Errorf("%s: the accounts of teller %s have the sum %d, want %d", what, teller, funds[teller], tellersFunds)
			break
		}
	}
	b.chained, b.retained = r.auditChain(what)
	r.auditCopies(what, b.transfers)
	return b
}

// auditChain wants no number without all earlier ones that retention has spared.
func (r *run) auditChain(what string) (length int64, retained int) {
	chain := r.readCommitted(chainTopic)
	var last [partitions]int64
	for p, partition := range chain {
		last[p], retained = int64(p)-partitions, retained+len(partition)
		for i, e := range partition {
			if i > 0 && e.value != last[p]+partitions {
				r.t.Errorf("%s: number %d of the chain follows %d", what, e.value, last[p])
			}
			last[p], length = e.value, max(length, e.value+1)
		}
	}
	for _, n := range last {
		if n+partitions < length {
			r.t.Errorf("%s: the chain has the number %d, and lacks %d", what, length-1, n+partitions)
		}
	}
	return length, retained
}

// auditCopies resumes the pipeline, and wants each transfer to be copied once.
func (r *run) auditCopies(what string, transfers entries) {
	copying, stop := context.WithCancel(context.Background())
	var copier sync.WaitGroup
	copier.Go(func() { r.copyTransfers(copying) })
	client := r.client(judge)
	r.await(what+": the pipeline", func(ctx context.Context) {
		for behind := true; behind && ctx.Err() == nil; time.Sleep(time.Second) {
			offsets, err := kadm.NewClient(client).FetchOffsets(ctx, "copier")
			behind = err != nil
			for p, partition := range transfers {
				at, _ := offsets.Lookup(transfersTopic, int32(p))
				behind = behind || len(partition) > 0 && at.At <= partition[len(partition)-1].offset
			}
		}
	}, func() {})
	client.Close()
	stop()
	copier.Wait()
	for p, copies := range r.readCommitted(copiesTopic) {
		same := len(copies) == len(transfers[p])
		for i := 0; same && i < len(copies); i++ {
			same = copies[i].key == transfers[p][i].key && copies[i].value == transfers[p][i].value
		}
		if !same {
			r.t.Errorf("%s: the %d copies in partition %d differ from the %d transfers", what, len(copies), p, len(transfers[p]))
		}
	}
}
