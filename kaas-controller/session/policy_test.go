package session_test

import (
	"reflect"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// A broker that reports an assignment as applied has also applied the policy that it names.
// Responses to administrators rely on that.
func TestPolicyComesBeforeItsAssignment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, stop := serve(t, network, 1, 5)
		c.decide(&policy.Policy{Version: assignment.Version{Epoch: 5, Generation: 1}, Salt: []byte("salt")})
		b := newBroker(t, network, c)
		b.applying <- struct{}{} // assignments wait
		start(t, b.Run)
		synctest.Wait()
		if len(b.decided) != 1 || !reflect.DeepEqual(b.decided[0], c.decided()) {
			t.Fatalf("%d policies before the first assignment", len(b.decided))
		}
		<-b.applying
		synctest.Wait()
		if seen := b.seen(); len(seen) != 1 || seen[0].Policy != b.decided[0].Version {
			t.Errorf("applied %+v", seen)
		}

		next := c.decided().Clone()
		next.Generation++
		next.Users["ada"] = policy.Verifiers{auth.ScramSHA256: {Salt: []byte{1}, StoredKey: []byte{2}, ServerKey: []byte{3}, Iterations: 4096}}
		next.Rules = []auth.Rule{{
			Resource: auth.Topic, Name: "orders", Pattern: auth.Literal, Principal: "User:ada", Host: auth.Wildcard, Operation: auth.Read, Permission: auth.Allow,
		}}
		c.decide(next)
		c.edit(func(d *assignment.Draft) { d.Put(topic("orders", 1)) }) // no reason to send it again
		synctest.Wait()
		if verifier, found := b.decided[1].Verifier("ada", auth.ScramSHA256); len(b.decided) != 2 || !found || verifier.Iterations != 4096 || b.decided[1].Rules[0] != next.Rules[0] {
			t.Errorf("%d policies, the last is %+v", len(b.decided), b.decided[1])
		}

		stop()
		synctest.Wait() // a broker that learns both at once backs off before it joins
		later, _ := serve(t, network, 2, 6)
		later.decide(&policy.Policy{Version: assignment.Version{Epoch: 6, Generation: 3}, Salt: []byte("salt")})
		b.follow(later)
		synctest.Wait()
		if len(b.decided) != 3 || b.decided[2].Epoch != 6 {
			t.Errorf("%d policies under the next controller", len(b.decided))
		}
	})
}
