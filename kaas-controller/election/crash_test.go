package election_test

import (
	"fmt"
	"testing"
	"time"
)

// crashLimit is two steps of the judge's clock.
const crashLimit = 200 * time.Millisecond

func TestEachCrashIsFollowedAtOnce(t *testing.T) {
	for name, restarts := range map[string]bool{"the brokers restart": true, "the brokers stay away": false} {
		t.Run(name, func(t *testing.T) {
			play(t, 5, fast, func(c *cluster) {
				for range 4 {
					terms, former := c.termCount(), c.elected()
					former.kill()
					if restarts {
						c.start(former.node)
					}
					time.Sleep(5137 * time.Millisecond)
					c.expect(crashLimit, terms+1)
				}
			})
		})
	}
}

// A firewall that rejects connections looks like a crash at first.
func TestRejectingFirewallCausesNoRepeatedElections(t *testing.T) {
	cases := map[string]struct {
		on, off time.Duration
		all     bool // it separates all brokers, and not only the controller and one other
		terms   int  // at most
	}{
		"one link, for ever":         {on: 3 * time.Minute, terms: 1},
		"one link, again and again":  {on: 2 * time.Second, off: 3 * time.Second, terms: 2},
		"one link, for moments":      {on: 50 * time.Millisecond, off: 2 * time.Second, terms: 2},
		"all links, again and again": {on: 1500 * time.Millisecond, off: 3 * time.Second, all: true, terms: 1},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			play(t, 3, fast, func(c *cluster) {
				a, b := c.elected().node, c.other().node
				firewall := func(on bool) { c.reject(a, b, on) }
				if tc.all {
					firewall = c.rejectAll
				}
				terms := c.termCount()
				for end := c.now() + 3*time.Minute; c.now() < end; {
					firewall(true)
					time.Sleep(tc.on)
					firewall(false)
					time.Sleep(tc.off)
				}
				if elections := c.termCount() - terms; elections > tc.terms {
					t.Errorf("%d elections, want %d at most", elections, tc.terms)
				}
				// A broker that was misled still follows a real crash, after the usual timeout.
				time.Sleep(5 * time.Second)
				terms = c.termCount()
				c.elected().kill()
				time.Sleep(10 * time.Second)
				c.expect(2500*time.Millisecond, terms+1)
			})
		})
	}
}

// A refusal without a reset is no evidence: this broker has never reached the controller.
func TestBrokerBehindARejectingFirewallDoesNotClaim(t *testing.T) {
	play(t, 3, fast, func(c *cluster) {
		terms, behind := c.termCount(), c.other()
		behind.stop()
		c.reject(behind.node, c.elected().node, true)
		c.start(behind.node)
		time.Sleep(time.Minute)
		c.expect(0, terms)
	})
}

// A candidate that gives way leaves its claim above that of the controller.
func TestAbandonedClaimDoesNotDelayTheSuccessor(t *testing.T) {
	play(t, 3, fast, func(c *cluster) {
		terms, former := c.termCount(), c.elected()
		_, epoch := c.lastTerm()
		if err := c.judge.Mkdir(fmt.Sprintf("leader.%08x", epoch+5)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		former.kill()
		time.Sleep(10 * time.Second)
		c.expect(crashLimit, terms+1)
	})
}
