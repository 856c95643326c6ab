package election_test

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/internal/testtier"
)

// seeds are those to play: the one of KAAS_SEED, or else as many as KAAS_SEEDS says, or the usual
// count. A short test plays a fifth of that at most.
func seeds(t *testing.T, usual uint64) []uint64 {
	t.Helper()
	number := func(name string, otherwise uint64) uint64 {
		text := os.Getenv(name)
		if text == "" {
			return otherwise
		}
		value, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		return value
	}
	if one := number("KAAS_SEED", 0); one > 0 {
		return []uint64{one}
	}
	count := number("KAAS_SEEDS", usual)
	if testtier.Short() {
		count = min(count, max(1, usual/5))
	}
	var all []uint64
	for seed := range count {
		all = append(all, seed+1)
	}
	return all
}

// TestAnyTroubles plays random faults, several at a time, for five minutes. Half a minute after the
// last one there is one stable controller, which every broker finds.
func TestAnyTroubles(t *testing.T) {
	for _, seed := range seeds(t, 20) {
		t.Run("KAAS_SEED="+strconv.FormatUint(seed, 10), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			brokers := 2 + random.Int32N(5)
			playSeed(t, seed, brokers, time.Millisecond<<random.IntN(7), func(c *cluster) {
				for end := c.now() + 5*time.Minute; c.now() < end; {
					time.Sleep(time.Duration(random.Int64N(int64(20 * time.Second))))
					c.trouble(random)
				}
				c.settle()
			})
		})
	}
}

// trouble injects a fault that ends after at most half a minute.
func (c *cluster) trouble(random *rand.Rand) {
	node := random.Int32N(c.brokers)
	other := (node + 1 + random.Int32N(c.brokers-1)) % c.brokers
	length := time.Duration(random.Float64() * random.Float64() * float64(30*time.Second))
	p := c.broker(node)
	after := func(what string, do func()) {
		c.Logf("%v: broker %d: %s for %v", c.now(), node, what, length)
		c.troubles.Go(func() {
			time.Sleep(length)
			do()
		})
	}
	switch random.IntN(9) {
	case 0:
		p.kill()
		after("killed", func() { c.restart(p) })
	case 1:
		c.troubles.Go(p.stop)
		after("ended in order", func() { <-p.done; c.restart(p) })
	case 2:
		p.freeze()
		after("frozen", p.thaw)
	case 3:
		p.hang(true)
		after("file calls hang", func() { p.hang(false) })
	case 4:
		c.cut(node, other, true)
		after("cut from "+strconv.Itoa(int(other)), func() { c.cut(node, other, false) })
	case 5:
		c.isolate(node, true)
		after("cut from all", func() { c.isolate(node, false) })
	case 6:
		c.each(func(p *process) { p.slowDown(length / 10) })
		after("all file calls are slow", func() { c.each(func(p *process) { p.slowDown(0) }) })
	case 7:
		c.each(func(p *process) { p.fill(true) })
		after("the volume is full", func() { c.each(func(p *process) { p.fill(false) }) })
	case 8:
		c.reject(node, other, true)
		after("rejected by "+strconv.Itoa(int(other)), func() { c.reject(node, other, false) })
	}
}

// restart starts a broker again, unless that has happened already.
func (c *cluster) restart(ended *process) {
	if c.broker(ended.node) == ended {
		c.start(ended.node)
	}
}

// settle waits until the faults are over, and half a minute more. For a minute after that nothing
// may change.
func (c *cluster) settle() {
	c.Helper()
	c.troubles.Wait()
	for node := range c.brokers {
		select {
		case <-c.broker(node).done:
			c.start(node)
		default:
		}
	}
	time.Sleep(30 * time.Second)
	c.mu.Lock()
	c.longest = 0
	c.mu.Unlock()
	terms := c.termCount()
	time.Sleep(time.Minute)
	c.expect(0, terms)
	controller := c.controller()
	for node := range c.brokers {
		p := c.broker(node)
		found, ok := p.election.Controller()
		if controller == nil || !ok || found.Node != controller.node || found.Incarnation != controller.incarnation {
			c.Errorf("broker %d finds %+v, %t", p.node, found, ok)
		}
		for _, broker := range p.election.BrokerHeartbeats() {
			if broker.Still {
				c.Errorf("broker %d takes %d for dead", p.node, broker.Node)
			}
		}
		if lives := len(p.election.BrokerHeartbeats()); lives != int(c.brokers) {
			c.Errorf("broker %d sees signs of %d brokers", p.node, lives)
		}
	}
	heartbeats, err := c.judge.OpenDir("signs")
	if err != nil {
		c.Fatal(err)
	}
	if entries, err := heartbeats.List(); err != nil || len(entries) != int(c.brokers)+1 {
		c.Errorf("%d brokers have the signs %v, error %v", int(c.brokers), entries, err)
	}
}
