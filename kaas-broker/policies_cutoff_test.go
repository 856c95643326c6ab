package broker

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/observe"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/office"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// withThreeBrokers runs a test on a settled cluster whose first broker is the controller.
func withThreeBrokers(t *testing.T, test func(t *testing.T, r *ruled)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := &ruled{t: t, network: memnet.New(), server: fileserver.New(fileserver.Policy{})}
		defer time.Sleep(time.Minute) // lets abandoned connections end too
		defer r.end()
		for range 3 {
			r.start()
		}
		time.Sleep(20 * time.Second)
		test(t, r)
	})
}

// deny adds an ACL at the controller among some brokers.
func (r *ruled) deny(topic string, among ...*node) error {
	for _, n := range among {
		if n.cluster.IsController() {
			_, err := n.cluster.Policies().Change(r.t.Context(), func(next *policy.Policy) error {
				next.Rules = append(next.Rules, auth.Rule{
					Resource: auth.Topic, Name: topic, Pattern: auth.Literal, Principal: auth.Everybody, Host: auth.Wildcard,
					Operation: auth.Read, Permission: auth.Deny,
				})
				return nil
			})
			return err
		}
	}
	return errors.New("there is no controller")
}

// cutOff cuts a broker from the others, which it returns.
func (r *ruled) cutOff(n *node) (others []*node) {
	for _, other := range r.nodes {
		if other != n {
			r.network.Cut(n.host, other.host)
			others = append(others, other)
		}
	}
	return others
}

func (r *ruled) expectUnconfirmed(err error, by *node) {
	r.t.Helper()
	if !errors.Is(err, office.ErrUnconfirmed) || !strings.Contains(err.Error(), fmt.Sprintf("brokers [%d]", by.config.BrokerID)) {
		r.t.Errorf("%v, want that broker %d has not confirmed", err, by.config.BrokerID)
	}
}

func (r *ruled) expectStale(want bool, of ...*node) {
	r.t.Helper()
	for _, n := range of {
		report := n.Report()
		reported := strings.Contains(strings.Join(report.Problems, " "), "ACLs") && report.Status == "degraded"
		if reported != want || report.ACLsAgeMs >= observe.StalePolicy.Milliseconds() != want {
			r.t.Errorf("broker %d is %s, ACLs are %d ms old, problems %q", n.config.BrokerID, report.Status, report.ACLsAgeMs, report.Problems)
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
			withThreeBrokers(t, func(t *testing.T, r *ruled) {
				lost := r.nodes[test.node]
				others := r.cutOff(lost)
				lost.killed.Store(true) // its file calls fail
				time.Sleep(test.before)
				r.expectUnconfirmed(r.deny("a", others...), lost)
				r.expect("a", others...)
				r.expect("", lost)

				time.Sleep(2 * time.Minute)
				r.expectStale(true, lost)
				r.expectStale(false, others...)
				if err := r.deny("b", others...); err != nil {
					t.Errorf("long after the broker was fenced: %v", err)
				}

				lost.killed.Store(false)
				time.Sleep(3 * time.Second)
				r.expect("a b", lost)
				r.expectStale(false, lost)
			})
		})
	}
}

func TestBrokerWithoutASessionReadsChanges(t *testing.T) {
	withThreeBrokers(t, func(_ *testing.T, r *ruled) {
		others := r.cutOff(r.nodes[2])
		time.Sleep(20 * time.Second)
		r.expectUnconfirmed(r.deny("a", others...), r.nodes[2])
		time.Sleep(3 * time.Second)
		r.expect("a", r.nodes...)
		r.expectStale(false, r.nodes...)
	})
}

func TestStoppedBrokersNeedNotConfirm(t *testing.T) {
	withThreeBrokers(t, func(t *testing.T, r *ruled) {
		r.nodes[1].host.Kill()
		r.nodes[1].killed.Store(true)
		r.nodes[1].stop()
		if err := r.deny("a", r.nodes[0]); err != nil {
			t.Errorf("after a crash: %v", err)
		}
		r.nodes[2].stop()
		time.Sleep(5 * time.Second)
		r.cutOff(r.nodes[2]) // as the address of a deleted pod, which refuses nothing
		if err := r.deny("b", r.nodes[0]); err != nil {
			t.Errorf("after a shutdown: %v", err)
		}
	})
}
