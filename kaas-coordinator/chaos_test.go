package coordinator_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

const (
	chaosProducers    = 3
	chaosTransactions = 8
)

// chaos is a coordinator that is taken over again and again while producers run transactions
// through whichever process they happen to ask, over file systems that freeze and lose power, and a
// network that loses and delays markers.
type chaos struct {
	t       *testing.T
	seed    uint64
	options coordinator.Options
	parts   *participants
	ids     []string

	mu        sync.Mutex
	random    *rand.Rand
	disk      *faultfs.Crash
	processes []*process // the last one leads what it has taken, or will
	gates     []*gate

	several bool // processes lead a part of the slots each, and reach one another as peers
}

// TestTransactionsUnderChaos plays seeds. KAAS_SEEDS says how many, KAAS_SEED runs one.
func TestTransactionsUnderChaos(t *testing.T) {
	testtier.Change(t)
	playSeeds(t, false)
}

// TestTransactionsOverSeveralUnderChaos is the same when no process leads all slots.
func TestTransactionsOverSeveralUnderChaos(t *testing.T) {
	testtier.Change(t)
	playSeeds(t, true)
}

func playSeeds(t *testing.T, several bool) {
	t.Parallel()
	few := uint64(60)
	if testtier.Short() {
		few = 15
	} else if testtier.Long() {
		few = 200
	}
	from, to := uint64(0), numberFrom(t, "KAAS_SEEDS", few)
	if only := numberFrom(t, "KAAS_SEED", 0); only > 0 {
		from, to = only, only+1
	}
	for seed := from; seed < to && !t.Failed(); seed++ {
		synctest.Test(t, func(t *testing.T) { runChaos(t, seed, several) })
	}
}

func numberFrom(t *testing.T, name string, otherwise uint64) uint64 {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.ParseUint(text, 10, 64)
	must.Succeed(t, err)
	return n
}

func runChaos(t *testing.T, seed uint64, several bool) {
	c := &chaos{t: t, seed: seed, several: several, disk: faultfs.NewCrash(64 << 20), random: rand.New(rand.NewPCG(seed, 7))}
	prepare(t, c.disk)
	c.options, c.parts = transactional()
	c.parts.setBefore(c.network)
	for i := range chaosProducers {
		c.ids = append(c.ids, txnOf(i), groupOf(i))
	}
	if several {
		c.options.Peers = chaoticPeers{c}
	}
	c.takeOverAll()
	var producing, disturbing sync.WaitGroup
	histories := make([]history, chaosProducers)
	for i := range histories {
		producing.Go(func() { histories[i] = c.produce(i) })
	}
	stop := make(chan struct{})
	disturbing.Go(func() { c.disturb(stop) })
	began := time.Now()
	producing.Wait()
	if took := time.Since(began); took > 30*time.Minute {
		t.Errorf("seed %d: took %v", seed, took)
	}
	close(stop)
	disturbing.Wait()
	c.parts.setBefore(nil)
	time.Sleep(3 * time.Minute) // timeouts, retries
	for i, h := range histories {
		c.check(i, h)
	}
	t.Logf("seed %d: %v, %d processes, %d late markers", seed, histories, len(c.processes), c.parts.ignored())
}

func txnOf(i int) string   { return fmt.Sprintf("tx%d", i) }
func groupOf(i int) string { return fmt.Sprintf("group%d", i) }

func firstOf(i, n int) coordinator.TransactionPartition {
	return partitionOf(fmt.Sprintf("first%d", i), int32(n))
}

func secondOf(i, n int) coordinator.TransactionPartition {
	return partitionOf(fmt.Sprintf("second%d", i), int32(n))
}

func (c *chaos) below(n int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.random.IntN(n)
}

// network loses one in eight markers, and delays one in eight for longer than any timeout.
func (c *chaos) network(context.Context, coordinator.Marker, coordinator.TransactionPartition) error {
	switch c.below(8) {
	case 0:
		return errUnreachable
	case 1:
		time.Sleep(time.Duration(c.below(40_000)) * time.Millisecond)
	}
	return nil
}

// takeOver starts a process that takes all slots, or some of them where several lead. Their
// previous leader is not notified.
func (c *chaos) takeOver() {
	if c.several {
		some, _ := c.divided()
		c.begin(some)
		return
	}
	c.begin(c.ids)
}

// takeOverAll leaves no slot to those before.
func (c *chaos) takeOverAll() {
	if c.several {
		some, others := c.divided()
		c.begin(some)
		c.begin(others)
		return
	}
	c.begin(c.ids)
}

// divided splits the ids by their slots.
func (c *chaos) divided() (some, others []string) {
	split := c.below(1 << slot.DefaultCount)
	for _, id := range c.ids {
		if split&(1<<slot.Of(id, slot.DefaultCount)) != 0 {
			some = append(some, id)
		} else {
			others = append(others, id)
		}
	}
	return some, others
}

// begin starts a process that takes the slots of these ids.
func (c *chaos) begin(ids []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	frozen := &gate{}
	p := begin(c.t, faultfs.NewFault(c.disk, frozen.hook), c.options, ids...)
	c.processes, c.gates = append(c.processes, p), append(c.gates, frozen)
}

// cutPower ends every process at once. The next one finds what had been synced, and some of the
// rest.
func (c *chaos) cutPower() {
	c.mu.Lock()
	for _, g := range c.gates {
		g.cut() // first: nothing is acknowledged from here on
	}
	c.disk = c.disk.PowerCut(faultfs.SurviveSeeded(c.random.Uint64()))
	dead := c.processes
	c.mu.Unlock()
	for _, p := range dead {
		p.stop()
	}
	c.takeOverAll()
}

// disturb takes over, freezes, thaws and cuts the power until it is stopped.
func (c *chaos) disturb(stop <-chan struct{}) {
	for {
		select {
		case <-stop:
			return
		case <-time.After(time.Duration(c.below(8000)) * time.Millisecond):
		}
		c.mu.Lock()
		frozen := c.gates[c.random.IntN(len(c.gates))]
		c.mu.Unlock()
		switch c.below(4) {
		case 0:
			c.takeOver()
		case 1:
			frozen.shut()
			c.takeOver()
			time.Sleep(time.Duration(c.below(20_000)) * time.Millisecond)
			frozen.open()
		case 2:
			frozen.shut()
			time.Sleep(time.Duration(c.below(3000)) * time.Millisecond)
			frozen.open()
		case 3:
			c.cutPower()
		}
	}
}

// anyProcess is the process that serves the id, mostly.
func (c *chaos) anyProcess(id string) *process {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.random.IntN(4) == 0 {
		return c.processes[c.random.IntN(len(c.processes))]
	}
	for _, p := range slices.Backward(c.processes) {
		if !errors.Is(p.Status(id), coordinator.ErrNotCoordinator) {
			return p
		}
	}
	return c.processes[len(c.processes)-1]
}

// try asks for an id until the answer is final.
func (c *chaos) try(id string, ask func(ctx context.Context, p *process) error) error {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		err := ask(ctx, c.anyProcess(id))
		cancel()
		if !isRetriable(err) {
			return err
		}
		time.Sleep(time.Duration(1+c.below(100)) * time.Millisecond)
	}
}

// history is what became of a producer's transactions: C or A where that was answered, ? where it
// was asked for, - where it was not.
type history struct {
	ids      []int64 // producer ids it had
	outcomes string
}

func (c *chaos) produce(i int) (h history) {
	var producer coordinator.Producer
	registered := false
	for n := range chaosTransactions {
		if !registered || c.below(8) == 0 {
			producer = c.register(i)
			h.ids = append(h.ids, producer.ID)
		}
		outcome, err := c.transaction(i, n, producer)
		h.outcomes += outcome
		if err != nil && !errors.Is(err, errLeft) && !errors.Is(err, coordinator.ErrProducerFenced) &&
			!errors.Is(err, coordinator.ErrInvalidProducerEpoch) {
			c.t.Errorf("seed %d: transaction %d of %+v: %v", c.seed, n, producer, err)
		}
		registered = err == nil
	}
	return h
}

func (c *chaos) register(i int) (producer coordinator.Producer) {
	must.Succeed(c.t, c.try(txnOf(i), func(ctx context.Context, p *process) (err error) {
		producer, err = p.InitProducerID(ctx, txnOf(i), newProducerInit())
		return err
	}))
	return producer
}

// errLeft: the producer does not end its transaction.
var errLeft = errors.New("left open")

func (c *chaos) transaction(i, n int, producer coordinator.Producer) (string, error) {
	id := txnOf(i)
	adds := [][]coordinator.TransactionPartition{{shared, firstOf(i, n)}, {secondOf(i, n)}}
	for _, add := range adds {
		err := c.try(id, func(ctx context.Context, p *process) error { return p.AddPartitions(ctx, id, producer, add) })
		if err != nil {
			return "-", err
		}
		if c.below(20) == 0 {
			return "-", errLeft
		}
	}
	err := c.try(id, func(ctx context.Context, p *process) error { return p.AddOffsets(ctx, id, producer, groupOf(i)) })
	if err != nil {
		return "-", err
	}
	err = c.try(groupOf(i), func(ctx context.Context, p *process) error {
		results, err := p.StageOffsets(ctx, groupOf(i), coordinator.StageRequest{
			TransactionalID: id, Producer: producer, Identity: standalone(), Offsets: []coordinator.CommitOffset{commitOf("in", 0, int64(n))},
		})
		if err == nil {
			err = results[0]
		}
		return err
	})
	if err != nil {
		return "-", err
	}
	if c.below(10) == 0 {
		time.Sleep(80 * time.Second) // it times out
	}
	commit := c.below(3) > 0
	if err := c.end(id, producer, commit); err != nil {
		return "?", err
	}
	return map[bool]string{true: "C", false: "A"}[commit], nil
}

// end repeats the decision until it is answered. A repetition that meets the markers on their way
// waits for them.
func (c *chaos) end(id string, producer coordinator.Producer, commit bool) error {
	return c.try(id, func(ctx context.Context, p *process) error { return p.EndTransaction(ctx, id, producer, commit) })
}

// isRetriable reports whether a client tries again. Its own timeout is one reason.
func isRetriable(err error) bool {
	return errors.Is(err, coordinator.ErrNotCoordinator) || errors.Is(err, coordinator.ErrLoading) ||
		errors.Is(err, coordinator.ErrConcurrentTransactions) || errors.Is(err, group.ErrNotAvailable) || errors.Is(err, context.DeadlineExceeded)
}

// check looks at one producer's transactions when all is quiet: each ended in the same way
// everywhere, and as it was acknowledged.
func (c *chaos) check(i int, h history) {
	var all string
	last := int64(-1)
	for n, reported := range h.outcomes {
		first, second := c.parts.outcomes(firstOf(i, n)), c.parts.outcomes(secondOf(i, n))
		switch {
		case len(first) > 1 || (first != second && (second != "" || reported != '-')):
			c.t.Errorf("seed %d: transaction %d of %d ended as %q and %q", c.seed, n, i, first, second)
		case strings.ContainsRune("CA", reported) && first != string(reported), reported == '-' && first == "C", reported == '?' && first == "":
			c.t.Errorf("seed %d: transaction %d of %d ended as %q, told was %c", c.seed, n, i, first, reported)
		}
		if first == "C" {
			last = int64(n)
		}
		all += first
	}
	var inShared string
	for _, m := range c.parts.at(shared) {
		if m.TransactionalID == txnOf(i) {
			inShared += map[bool]string{true: "C", false: "A"}[m.Commit]
		}
	}
	if inShared != all {
		c.t.Errorf("seed %d: producer %d ended %q, in the shared partition %q", c.seed, i, all, inShared)
	}
	var fetched []coordinator.FetchedOffset
	must.Succeed(c.t, c.try(groupOf(i), func(ctx context.Context, p *process) (err error) {
		fetched, err = p.Fetch(ctx, groupOf(i), coordinator.FetchRequest{RequireStable: true, Partitions: []offset.Partition{at("in", 0)}})
		return err
	}))
	if fetched[0].Err != nil || fetched[0].Offset != last {
		c.t.Errorf("seed %d: group %d is at %+v, want %d", c.seed, i, fetched[0], last)
	}
}
