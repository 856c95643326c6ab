package broker_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/observe"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// withThreeBrokers runs a test on a settled cluster whose first broker is the controller.
func withThreeBrokers(t *testing.T, test func(t *testing.T, f *fixture)) {
	t.Helper()
	playStarted(t, 3, nil, func(f *fixture) {
		time.Sleep(20 * time.Second)
		test(f.t, f)
	})
}

// deny adds an ACL at the controller among some brokers.
func (f *fixture) deny(topic string, among ...*node) error {
	for _, n := range among {
		if n.parts.Cluster.IsController() {
			_, err := n.parts.Cluster.Policies().Change(f.t.Context(), func(next *policy.Policy) error {
				next.Rules = append(next.Rules, auth.Rule{
					Resource: auth.Topic, Name: topic, Pattern: auth.Literal, Principal: auth.WildcardPrincipal, Host: auth.Wildcard,
					Operation: auth.Read, Permission: auth.Deny,
				})
				return nil
			})
			return err
		}
	}
	return errors.New("there is no controller")
}

func (f *fixture) expectUnconfirmed(err error, by *node) {
	f.t.Helper()
	if !errors.Is(err, active.ErrUnconfirmed) || !strings.Contains(err.Error(), fmt.Sprintf("brokers [%d]", by.id())) {
		f.t.Errorf("%v, want that broker %d has not confirmed", err, by.id())
	}
}

func (f *fixture) expectStale(want bool, of ...*node) {
	f.t.Helper()
	for _, n := range of {
		report := n.Report()
		reported := strings.Contains(strings.Join(report.Problems, " "), "ACLs") && report.Status == "degraded"
		if reported != want || report.ACLsAgeMs >= observe.StalePolicy.Milliseconds() != want {
			f.t.Errorf("broker %d is %s, ACLs are %d ms old, problems %q", n.id(), report.Status, report.ACLsAgeMs, report.Problems)
		}
	}
}

// At any time the answer to a change, or the broker's own health, shows that it lacks the change.
func TestChangeWhileABrokerIsCutOff(t *testing.T) {
	testtier.Change(t)
	for name, test := range map[string]struct {
		node   int
		before time.Duration // between the cut and the change
	}{"a broker, at once": {2, 0}, "a fenced broker": {2, 20 * time.Second}, "the former controller": {0, 20 * time.Second}} {
		t.Run(name, func(t *testing.T) {
			withThreeBrokers(t, func(t *testing.T, f *fixture) {
				lost := f.nodes[test.node]
				others := f.cutOff(lost)
				f.disturb(unreachable, lost)
				time.Sleep(test.before)
				f.expectUnconfirmed(f.deny("a", others...), lost)
				f.expect("a", others...)
				f.expect("", lost)

				time.Sleep(2 * time.Minute)
				f.expectStale(true, lost)
				f.expectStale(false, others...)
				if err := f.deny("b", others...); err != nil {
					t.Errorf("long after the broker was fenced: %v", err)
				}

				f.heal(lost)
				time.Sleep(3 * time.Second)
				f.expect("a b", lost)
				f.expectStale(false, lost)
			})
		})
	}
}

func TestBrokerWithoutASessionReadsChanges(t *testing.T) {
	withThreeBrokers(t, func(_ *testing.T, f *fixture) {
		others := f.cutOff(f.nodes[2])
		time.Sleep(20 * time.Second)
		f.expectUnconfirmed(f.deny("a", others...), f.nodes[2])
		time.Sleep(3 * time.Second)
		f.expect("a", f.nodes...)
		f.expectStale(false, f.nodes...)
	})
}

func TestStoppedBrokersNeedNotConfirm(t *testing.T) {
	withThreeBrokers(t, func(t *testing.T, f *fixture) {
		f.nodes[1].process.Kill()
		if err := f.deny("a", f.nodes[0]); err != nil {
			t.Errorf("after a crash: %v", err)
		}
		f.nodes[2].process.Terminate()
		time.Sleep(5 * time.Second)
		f.cutOff(f.nodes[2]) // as the address of a deleted pod, which refuses nothing
		if err := f.deny("b", f.nodes[0]); err != nil {
			t.Errorf("after a shutdown: %v", err)
		}
	})
}
