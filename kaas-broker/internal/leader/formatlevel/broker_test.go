package formatlevel

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func policyOf(controller int32, formatEpoch int64) *policy.Policy {
	return &policy.Policy{Version: assignment.Version{Epoch: controller}, FormatEpoch: formatEpoch}
}

// outdatedBroker follows level 3 of a new directory, which has been lowered to 1 since.
func outdatedBroker(t *testing.T) *Broker {
	t.Helper()
	dir, err := clusterdir.Open(t.Context(), vfs.NewMem(0), clusterdir.Options{Level: clusterdir.CoordinatorLevel})
	must.Succeed(t, err)
	t.Cleanup(func() { _ = dir.Close() })
	b, err := Open(Options{Store: &journals.Store{Cluster: dir}})
	must.Succeed(t, err)
	b.owner = "owner"
	b.Announce(policyOf(1, 0))
	must.Succeed(t, b.refresh(t.Context()))
	must.Succeed(t, b.Admit())
	must.Succeed(t, dir.SetFormat(clusterdir.Format{Level: 1, Target: 1, Ceiling: 1, Epoch: 1}, func() error { return nil }))
	return b
}

func TestLateBrokerWritesNothingOfLevel3(t *testing.T) {
	addSettings := func(next *policy.Policy) error {
		next.Groups = map[string]map[string]string{"billing": {"consumer.session.timeout.ms": "50000"}}
		return nil
	}
	for name, announced := range map[string]*policy.Policy{
		"the lowering is announced":                    policyOf(1, 1),
		"an earlier release has become the controller": policyOf(2, 0),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := outdatedBroker(t)
				b.Announce(announced)
				if err := b.Admit(); !errors.Is(err, ErrOutdated) {
					t.Errorf("a takeover: %v", err)
				}
				if err := b.GuardPolicy(addSettings)(policy.New()); !errors.Is(err, ErrOutdated) {
					t.Errorf("group settings: %v", err)
				}
				must.Succeed(t, b.GuardPolicy(func(*policy.Policy) error { return nil })(policy.New()))

				ctx, cancel := context.WithCancel(t.Context())
				var running sync.WaitGroup
				defer running.Wait()
				defer cancel()
				running.Go(func() { _ = b.Run(ctx) })
				must.Succeed(t, b.Admit())
				if level, features := b.Writable(), b.CoordinatorFeatures(); level != 1 || features.ConsumerGroups || features.TransactionsV2 {
					t.Errorf("admitted at level %d with %+v", level, features)
				}
			})
		})
	}
}

func TestNameListIsBounded(t *testing.T) {
	list := listNames(strings.Split("b c d e f g h i j k l", " "))
	list.merge(listNames([]string{"a\n" + strings.Repeat("é", 20_000)}))
	want := `"a\n` + strings.Repeat("é", maxListedRunes-2) + `…", "b", "c", "d", "e", "f", "g", "h", "i", "j" and 2 more`
	if got := list.String(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
