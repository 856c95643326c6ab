package election_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/election"
	"github.com/kaas-rs/kaas/kaas-controller/internal/testtier"
)

const (
	fast = time.Millisecond // a file call to a good file server
	nfs  = 50 * time.Millisecond
	poor = 200 * time.Millisecond
)

func TestOneControllerAtTheStart(t *testing.T) {
	testtier.Change(t)
	for _, brokers := range []int32{1, 2, 3, 7} {
		for _, latency := range []time.Duration{fast, nfs, poor} {
			play(t, brokers, latency, func(c *cluster) {
				terms := c.termCount()
				time.Sleep(5 * time.Minute)
				c.expect(0, terms)
			})
		}
	}
}

func TestBrokersThatStartTogetherFindTheControllerAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const brokers = 3
		c := startCluster(t, 1, brokers, fast)
		defer c.stop()
		time.Sleep(200 * time.Millisecond) // The usual time between two listings is 500 ms.
		for node := range int32(brokers) {
			p := c.broker(node)
			p.mu.Lock()
			e := p.election
			p.mu.Unlock()
			if _, known := e.Controller(); !known {
				t.Errorf("broker %d knows no controller", node)
			}
		}
	})
}

// TestTroubles plays each fault in a cluster of its own, for a minute and a half.
func TestTroubles(t *testing.T) {
	testtier.Change(t)
	cases := map[string]struct {
		brokers int32 // 3 if not set
		latency time.Duration
		play    func(c *cluster)
		limit   time.Duration // for how long there may be no controller
		terms   int           // how many new ones
	}{
		"nothing": {play: func(*cluster) {}},
		"the controller is killed": {
			play:  func(c *cluster) { c.elected().kill() },
			limit: 100 * time.Millisecond, terms: 1,
		},
		"the controller is killed, file calls of 50 ms": {
			latency: nfs, play: func(c *cluster) { c.elected().kill() },
			limit: 1500 * time.Millisecond, terms: 1,
		},
		"the controller is killed, file calls of 200 ms": {
			latency: poor, play: func(c *cluster) { c.elected().kill() },
			limit: 5 * time.Second, terms: 1,
		},
		"the controller is killed and comes back": {
			play: func(c *cluster) {
				p := c.elected()
				p.kill()
				time.Sleep(300 * time.Millisecond)
				c.start(p.node)
			},
			limit: 100 * time.Millisecond, terms: 1,
		},
		"the only broker is killed and comes back": {
			brokers: 1,
			play: func(c *cluster) {
				c.elected().kill()
				c.start(0)
			},
			limit: 200 * time.Millisecond, terms: 1,
		},
		"the controller's machine dies": {
			play: func(c *cluster) {
				p := c.elected()
				c.isolate(p.node, true)
				p.kill()
			},
			limit: 4 * time.Second, terms: 1,
		},
		"the controller is killed, and the next in turn is slow": {
			play: func(c *cluster) {
				former := c.elected()
				c.other().slowDown(1200 * time.Millisecond)
				time.Sleep(10 * time.Second)
				former.kill()
			},
			limit: 200 * time.Millisecond, terms: 1,
		},
		"all claim at the same time": {
			brokers: 5,
			play: func(c *cluster) {
				c.each(func(p *process) { p.holdClaims(true) })
				c.elected().kill()
				time.Sleep(10 * time.Second)
				c.each(func(p *process) { p.holdClaims(false) })
			},
			limit: 11 * time.Second, terms: 1,
		},
		"a claim is made 20 s late, when another broker is controller": {
			play: func(c *cluster) {
				late := c.other()
				late.holdClaims(true)
				c.elected().kill()
				time.Sleep(20 * time.Second)
				late.holdClaims(false)
			},
			limit: 5 * time.Second, terms: 1,
		},
		"a broker freezes as it claims": {
			play: func(c *cluster) {
				late := c.other()
				late.holdClaims(true)
				c.elected().kill()
				time.Sleep(1700 * time.Millisecond)
				late.freeze()
				late.holdClaims(false)
				time.Sleep(20 * time.Second)
				late.thaw()
			},
			limit: 5 * time.Second, terms: 1,
		},
		"another broker is killed": {play: func(c *cluster) { c.other().kill() }},
		"the controller freezes for 20 s": {
			play: func(c *cluster) {
				p := c.elected()
				p.freeze()
				time.Sleep(20 * time.Second)
				p.thaw()
			},
			limit: 4 * time.Second, terms: 1,
		},
		"the controller freezes for 2 s, ten times": {
			play: func(c *cluster) {
				for range 10 {
					p := c.elected()
					p.freeze()
					time.Sleep(2 * time.Second)
					p.thaw()
					time.Sleep(4 * time.Second)
				}
			},
			limit: 2200 * time.Millisecond,
		},
		"the controller's port is blocked": {
			play: func(c *cluster) {
				p := c.elected()
				c.isolate(p.node, true)
				time.Sleep(time.Minute + 20*time.Second)
				c.isolate(p.node, false)
			},
			limit: 4 * time.Second, terms: 1,
		},
		"one broker of seven does not reach the controller": {
			brokers: 7,
			play:    func(c *cluster) { c.cut(c.elected().node, c.other().node, true) },
		},
		"the controller's file calls hang for 20 s": {
			play: func(c *cluster) {
				p := c.elected()
				p.hang(true)
				time.Sleep(20 * time.Second)
				p.hang(false)
			},
			limit: 4 * time.Second, terms: 1,
		},
		"file calls of another broker hang for 20 s": {
			play: func(c *cluster) {
				p := c.other()
				p.hang(true)
				time.Sleep(20 * time.Second)
				p.hang(false)
			},
		},
		"file calls of all hang for 20 s": {
			play: func(c *cluster) {
				former := c.elected()
				c.each(func(p *process) { p.hang(true) })
				time.Sleep(20 * time.Second)
				c.each(func(p *process) { p.hang(false) })
				time.Sleep(5 * time.Second)
				if by := c.elected(); by != former {
					c.Errorf("broker %d took over from broker %d, which could show itself as little as all others", by.node, former.node)
				}
			},
			limit: 20100 * time.Millisecond,
		},
		"file calls of all hang for 5 s, and the controller's recover a second later": {
			play: func(c *cluster) {
				former := c.elected()
				c.each(func(p *process) { p.hang(true) })
				time.Sleep(5 * time.Second)
				c.each(func(p *process) { p.hang(p == former) })
				time.Sleep(time.Second)
				former.hang(false)
			},
			limit: 6100 * time.Millisecond,
		},
		"file calls of all hang for 20 s, and the controller's do not recover": {
			play: func(c *cluster) {
				former := c.elected()
				c.each(func(p *process) { p.hang(true) })
				time.Sleep(20 * time.Second)
				c.each(func(p *process) { p.hang(p == former) })
			},
			limit: 26 * time.Second, terms: 1,
		},
		"the controller is killed, and the next in turn is not eligible": {
			play: func(c *cluster) {
				barred := c.other()
				barred.bar()
				c.elected().kill()
				if c.elected() == barred {
					c.Error("a broker that is not eligible became controller")
				}
			},
			limit: 200 * time.Millisecond, terms: 1,
		},
		"file calls of all hang for 2 s, ten times": {
			play: func(c *cluster) {
				for range 10 {
					c.each(func(p *process) { p.hang(true) })
					time.Sleep(2 * time.Second)
					c.each(func(p *process) { p.hang(false) })
					time.Sleep(4 * time.Second)
				}
			},
			limit: 2200 * time.Millisecond,
		},
		"file calls take half a second more for a minute": {
			play: func(c *cluster) {
				c.each(func(p *process) { p.slowDown(500 * time.Millisecond) })
				time.Sleep(time.Minute)
				c.each(func(p *process) { p.slowDown(0) })
			},
		},
		"file calls take a second and a half more for a minute": {
			play: func(c *cluster) {
				c.each(func(p *process) { p.slowDown(1500 * time.Millisecond) })
				time.Sleep(time.Minute)
				c.each(func(p *process) { p.slowDown(0) })
			},
		},
		"the volume is full for a minute": {
			play: func(c *cluster) {
				c.each(func(p *process) { p.fill(true) })
				time.Sleep(time.Minute)
				c.each(func(p *process) { p.fill(false) })
			},
		},
		"the controller ends in order": {
			play:  func(c *cluster) { c.elected().stop() },
			limit: 1200 * time.Millisecond, terms: 1,
		},
		"a rolling restart, the controller last": {
			play: func(c *cluster) {
				last := c.elected().node
				for step := range int32(3) {
					node := (last + 1 + step) % 3
					c.broker(node).stop()
					time.Sleep(8 * time.Second)
					c.start(node)
					time.Sleep(12 * time.Second)
				}
			},
			limit: 1200 * time.Millisecond, terms: 1,
		},
		"all are killed and start again": {
			play: func(c *cluster) {
				c.each((*process).kill)
				c.startAll()
			},
			limit: 3500 * time.Millisecond, terms: 1,
		},
		"all end in order and start again": {
			play: func(c *cluster) {
				c.each((*process).stop)
				c.startAll()
			},
			limit: 1500 * time.Millisecond, terms: -1,
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			if tc.brokers == 0 {
				tc.brokers = 3
			}
			for _, seed := range seeds(t, 3) {
				playSeed(t, seed, tc.brokers, max(tc.latency, fast), func(c *cluster) {
					// The loops are in another phase each time.
					time.Sleep(time.Duration(seed*137%1000) * time.Millisecond)
					terms, begun := c.termCount(), time.Now()
					tc.play(c)
					time.Sleep(100*time.Second - time.Since(begun))
					if tc.terms < 0 {
						terms = c.termCount()
					}
					c.expect(tc.limit, terms+max(tc.terms, 0))
				})
			}
		})
	}
}

// When no broker can do the controller's work, as with a damaged assignment, the backoff slows the
// failovers down.
func TestTermsInVainBecomeRare(t *testing.T) {
	play(t, 3, fast, func(c *cluster) {
		c.each(func(p *process) { p.disable(true) })
		c.elected().kill()
		time.Sleep(10 * time.Minute)
		if terms := c.termCount(); terms > 120 {
			t.Errorf("%d terms in ten minutes", terms)
		}
		c.each(func(p *process) { p.disable(false) })
		time.Sleep(30 * time.Second)
		c.elected()
	})
}

// The live broker with the lowest id claims, and no other does.
func TestBrokersClaimInTurn(t *testing.T) {
	for _, seed := range seeds(t, 10) {
		playSeed(t, seed, 7, fast, func(c *cluster) {
			former := c.elected()
			_, epoch := c.lastTerm()
			former.kill()
			time.Sleep(20 * time.Second)
			by, next := c.lastTerm()
			lowest := int32(0)
			if former.node == lowest {
				lowest = 1
			}
			if next != epoch+1 || by.node != lowest {
				t.Errorf("broker %d is controller of epoch %d after broker %d of epoch %d", by.node, next, former.node, epoch)
			}
		})
	}
}

func TestEarlierProcessOfANodeIDEnds(t *testing.T) {
	play(t, 3, fast, func(c *cluster) {
		for _, earlier := range []*process{c.elected(), c.other()} {
			later := c.start(earlier.node)
			select {
			case <-earlier.done:
			case <-time.After(2 * time.Second):
				t.Fatalf("broker %d has two processes", earlier.node)
			}
			if !errors.Is(earlier.err, election.ErrReplaced) {
				t.Errorf("the earlier process ended with %v", earlier.err)
			}
			time.Sleep(time.Minute)
			select {
			case <-later.done:
				t.Errorf("the later process ended with %v", later.err)
			default:
			}
		}
		c.expect(3*time.Second, c.termCount())
	})
}

// A slow file server would never work off a backlog of retries, because each new one waits behind it.
func TestRetriesDoNotPileUpDuringAStall(t *testing.T) {
	play(t, 3, time.Millisecond, func(c *cluster) {
		terms := c.termCount() // two brokers can race for the first one
		c.each(func(p *process) { p.hang(true) })
		time.Sleep(50 * time.Second)
		c.each(func(p *process) {
			if calls := p.hanging.Load(); calls > 4 {
				c.Errorf("broker %d has %d file calls under way, want one for each of its loops", p.node, calls)
			}
			p.hang(false)
		})
		time.Sleep(10 * time.Second)
		c.expect(51*time.Second, terms)
	})
}

// A fault that comes and goes can meet every check of the claim, and miss the heartbeats.
func TestControllerStaysWhileItsHeartbeatsSucceed(t *testing.T) {
	play(t, 3, fast, func(c *cluster) {
		terms := c.termCount()
		c.each(func(p *process) {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.stale = true
		})
		time.Sleep(20 * time.Second)
		c.expect(0, terms)
	})
}
