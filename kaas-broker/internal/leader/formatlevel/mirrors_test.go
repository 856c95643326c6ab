package formatlevel

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// controllerAtMirrorLevel belongs to a single broker, which reads the level only on refresh.
func controllerAtMirrorLevel(t *testing.T) *controller {
	t.Helper()
	dir, err := clusterdir.Open(t.Context(), vfs.NewMem(0), clusterdir.Options{Level: clusterdir.MirrorLevel})
	must.Succeed(t, err)
	t.Cleanup(func() { _ = dir.Close() })
	c := &controller{store: &journals.Store{Cluster: dir}, term: Term{Check: func() error { return nil }}}
	c.broker, err = Open(Options{Store: c.store})
	must.Succeed(t, err)
	c.broker.owner = "owner"
	c.term.Ledger, err = assignment.Open(dir.Root(), assignment.Options{Epoch: 1})
	must.Succeed(t, err)
	t.Cleanup(c.term.Ledger.Close)
	c.term.Policies, err = policy.Open(dir.Root(), policy.Options{Epoch: 1})
	must.Succeed(t, err)
	t.Cleanup(c.term.Policies.Close)
	must.Succeed(t, c.load())
	return c
}

func addMirror(next *policy.Policy) error {
	next.Mirrors["old"] = policy.Mirror{}
	return nil
}

func (c *controller) putMirrorTopic(t *testing.T, state assignment.TopicState, mirror string) {
	t.Helper()
	_, err := c.term.Ledger.Change(t.Context(), func(d *assignment.Draft) error {
		d.Put(&assignment.Topic{Name: "orders", ID: uuid.UUID{1}, State: state, Mirror: assignment.Mirror{Name: mirror}})
		return nil
	})
	must.Succeed(t, err)
}

func TestLoweringNamesWhatUsesMirrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := controllerAtMirrorLevel(t)
		refused := func(reason string) {
			t.Helper()
			for _, change := range []Change{{Level: 3}, {Level: 3, ValidateOnly: true}, {Level: 1, Unsafe: true}} {
				change.Downgrade = true
				if err := c.accept(t.Context(), request{Change: change}).err; !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), reason) {
					t.Errorf("%+v: %v, want %s", change, err, reason)
				}
			}
		}
		_, err := c.term.Policies.Change(t.Context(), c.broker.GuardPolicy(addMirror))
		must.Succeed(t, err)
		refused(`mirrors exist ("old")`)
		_, err = c.term.Policies.Change(t.Context(), func(next *policy.Policy) error {
			clear(next.Mirrors)
			next.Groups["billing"] = map[string]string{"consumer.session.timeout.ms": "50000"} // level 3 keeps these
			return nil
		})
		must.Succeed(t, err)
		c.putMirrorTopic(t, assignment.Kept, "old")
		refused(`soft-deleted ("orders")`)
		c.putMirrorTopic(t, assignment.Live, "old")
		refused(`not promoted yet ("orders")`)

		c.putMirrorTopic(t, assignment.Deleting, "old")
		must.Succeed(t, c.accept(t.Context(), request{Change: Change{Level: 3, Downgrade: true}}).err)
		must.Succeed(t, c.broker.refresh(t.Context()))
		if err := c.pass(t.Context()); err == nil || !strings.Contains(err.Error(), `being removed ("orders")`) || c.format.Ceiling != 4 {
			t.Errorf("with the files of a deleted topic: %v at %+v", err, c.format)
		}
		c.putMirrorTopic(t, assignment.Deleting, "")
		if err := c.pass(t.Context()); err != nil || c.format.Ceiling != 3 {
			t.Errorf("without them: %v at %+v", err, c.format)
		}
	})
}

func TestLoweringAndANewMirrorExcludeEachOther(t *testing.T) {
	lower := request{Change: Change{Level: 3, Downgrade: true}}
	t.Run("the mirror is not published yet", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c, lowered := controllerAtMirrorLevel(t), make(chan error)
			_, err := c.term.Policies.Change(t.Context(), func(next *policy.Policy) error {
				err := c.broker.GuardPolicy(addMirror)(next)
				go func() { lowered <- c.accept(t.Context(), lower).err }()
				synctest.Wait()
				return err
			})
			if refusal := <-lowered; err != nil || !errors.Is(refusal, ErrRefused) || c.format.Changing() {
				t.Errorf("the mirror: %v; the lowering: %v at %+v", err, refusal, c.format)
			}
		})
	})
	t.Run("the lowering is not applied yet", func(t *testing.T) {
		c := controllerAtMirrorLevel(t)
		must.Succeed(t, c.accept(t.Context(), lower).err)
		_, err := c.term.Policies.Change(t.Context(), c.broker.GuardPolicy(addMirror))
		if !errors.Is(err, ErrTooLow) || !strings.Contains(err.Error(), "kaas format-level set 4") {
			t.Errorf("the mirror: %v", err)
		}
	})
}
