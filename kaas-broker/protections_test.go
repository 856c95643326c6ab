package broker_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func authorizerSettings() []string {
	return []string{"authorizer.class.name=" + config.StandardAuthorizer, "super.users=User:ANONYMOUS"}
}

// restartWith replaces the broker of a node id with one that has these settings.
func (f *fixture) restartWith(id int, overrides ...string) *node {
	f.t.Helper()
	must.Succeed(f.t, f.Process(id).Stop())
	f.overrides = overrides
	n := f.open(func() *testcluster.Process { return f.StartBroker(id) })
	time.Sleep(15 * time.Second)
	return n
}

// expectRefusedWithoutACLs opens another process with the first broker's node id and default settings.
func (f *fixture) expectRefusedWithoutACLs() {
	f.t.Helper()
	c, err := f.Config(1, "10.9.9.9")
	must.Succeed(f.t, err)
	volume := faultfs.NewFault(f.Volume(testcluster.Data).Direct, func(op vfs.Op) error {
		if op.Kind.Mutating() {
			f.t.Errorf("the refused broker writes: %+v", op)
		}
		return nil
	})
	b, err := broker.Open(f.t.Context(), broker.Options{Config: c, Memory: volume, Listen: memnet.New().Host("10.9.9.9").Listen})
	if err == nil {
		must.Succeed(f.t, b.Close())
	}
	if !errors.Is(err, protection.ErrMissing) || !strings.Contains(err.Error(), "kaas.remove.protections=acls") {
		f.t.Fatalf("a start without the authorizer: %v", err)
	}
}

func TestProtectionsOutlastSettingsThatLackThem(t *testing.T) {
	inBothModes(t, asNew, func(f *fixture) {
		for id := 1; id <= f.Size(); id++ {
			f.restartWith(id, authorizerSettings()...)
			if id < f.Size() {
				f.restartWith(f.Size()) // a broker that the rolling restart has not reached yet
			}
		}
		f.expectRefusedWithoutACLs()

		for id := 1; id <= f.Size(); id++ {
			f.restartWith(id, "kaas.remove.protections=acls")
		}
		if n := f.restartWith(1); n.parts.Policies.Current().Protections.ACLs {
			t.Error("the record outlasts the removal")
		}
	})
}

func TestDefaultRetentionOutlastsSettingsThatLackIt(t *testing.T) {
	inBothModes(t, asNew, func(f *fixture) {
		roll := func(overrides ...string) (n *node) {
			for id := 1; id <= f.Size(); id++ {
				n = f.restartWith(id, overrides...)
			}
			return n
		}
		expect := func(n *node, retention time.Duration, warned bool) {
			f.t.Helper()
			effective, err := n.parts.Settings.Resolve(nil)
			must.Succeed(f.t, err)
			all, _ := n.ClusterProblems(f.t.Context())
			isKept := func(p declare.Problem) bool { return p.Kind == declare.RetentionKept }
			if effective.RetentionAge != retention || slices.ContainsFunc(all, isKept) != warned {
				f.t.Fatalf("the retention is %s, want %s; problems: %v", effective.RetentionAge, retention, all)
			}
		}
		expect(roll("log.retention.ms=-1"), -time.Millisecond, false)
		expect(roll(), -time.Millisecond, true)
		expect(roll("log.retention.hours=1"), time.Hour, false)
		expect(roll(), 7*24*time.Hour, false)
	})
}
