package broker_test

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/control"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// newTerm returns a Term of the present controller that has declared nothing yet.
func (f *fixture) newTerm() *broker.Term {
	for _, n := range f.nodes {
		if term := n.term.Load(); n.parts.Cluster.IsController() {
			return broker.RenewTerm(f.nodes[0].Broker, term)
		}
	}
	f.t.Fatal("there is no controller")
	return nil
}

func TestDeclaredUserWaitsForSlowBrokers(t *testing.T) {
	testtier.Change(t)
	ada := declare.DeclaredUser{Name: "ada", UID: "1", Spec: json.RawMessage(`{}`)}
	for name, storedBefore := range map[string]bool{"a new user": false, "stored by an earlier term": true} {
		t.Run(name, func(t *testing.T) {
			withThreeBrokers(t, func(t *testing.T, f *fixture) {
				slow := f.nodes[2]
				f.cutOff(slow)
				f.disturb(unreachable, slow) // nor can it read the cluster directory
				time.AfterFunc(15*time.Second, func() { f.heal(slow) })
				if storedBefore {
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()
					_, _ = f.newTerm().DeclareUser(ctx, ada) // ends with its context
				}
				if _, err := f.newTerm().DeclareUser(t.Context(), ada); err != nil {
					t.Fatal(err)
				}
				if _, has := slow.parts.Policies.Current().Declared["ada"]; !has {
					t.Error("DeclareUser has returned, and a broker lacks the user")
				}
			})
		})
	}
}

func TestLostBrokerDelaysDeclaredUsersOnce(t *testing.T) {
	testtier.Change(t)
	withThreeBrokers(t, func(t *testing.T, f *fixture) {
		f.cutOff(f.nodes[2])
		term, began := f.newTerm(), time.Now()
		for _, name := range []string{"ada", "bob", "cy"} {
			if _, err := term.DeclareUser(t.Context(), declare.DeclaredUser{Name: name, UID: name, Spec: json.RawMessage(`{}`)}); err != nil {
				t.Fatal(err)
			}
		}
		if waited := time.Since(began); waited < control.ConfirmTimeout || waited >= 2*control.ConfirmTimeout {
			t.Errorf("three users took %s", waited)
		}
	})
}
