package broker

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/control"
)

// newTerm returns a Term of the present controller that has declared nothing yet.
func (r *ruled) newTerm() *Term {
	for _, n := range r.nodes {
		if term := n.term.Load(); n.cluster.IsController() {
			return newTerm(term.term, r.nodes[0].audit)
		}
	}
	r.t.Fatal("there is no controller")
	return nil
}

func TestDeclaredUserWaitsForSlowBrokers(t *testing.T) {
	testtier.Change(t)
	ada := DeclaredUser{Name: "ada", UID: "1", Spec: json.RawMessage(`{}`)}
	for name, storedBefore := range map[string]bool{"a new user": false, "stored by an earlier term": true} {
		t.Run(name, func(t *testing.T) {
			withThreeBrokers(t, func(t *testing.T, r *ruled) {
				slow := r.nodes[2]
				r.cutOff(slow)
				slow.killed.Store(true) // nor can it read the cluster directory
				time.AfterFunc(15*time.Second, func() { slow.killed.Store(false) })
				if storedBefore {
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()
					_, _ = r.newTerm().DeclareUser(ctx, ada) // ends with its context
				}
				if _, err := r.newTerm().DeclareUser(t.Context(), ada); err != nil {
					t.Fatal(err)
				}
				if _, has := slow.policies.Current().Declared["ada"]; !has {
					t.Error("DeclareUser has returned, and a broker lacks the user")
				}
			})
		})
	}
}

func TestLostBrokerDelaysDeclaredUsersOnce(t *testing.T) {
	testtier.Change(t)
	withThreeBrokers(t, func(t *testing.T, r *ruled) {
		r.cutOff(r.nodes[2])
		term, began := r.newTerm(), time.Now()
		for _, name := range []string{"ada", "bob", "cy"} {
			if _, err := term.DeclareUser(t.Context(), DeclaredUser{Name: name, UID: name, Spec: json.RawMessage(`{}`)}); err != nil {
				t.Fatal(err)
			}
		}
		if waited := time.Since(began); waited < control.ConfirmTimeout || waited >= 2*control.ConfirmTimeout {
			t.Errorf("three users took %s", waited)
		}
	})
}
