package simulation

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A controller that is replaced while it writes a change answers NOT_CONTROLLER, so clients retry.
func TestControllerFreezesDuringAChange(t *testing.T) { bubble.Play(t, 1, playInterruptedChanges) }

func playInterruptedChanges(t *testing.T, seed uint64) {
	r := &run{t: t, seed: seed, cluster: New(t, seed, 3)}
	defer r.cluster.End()
	if !r.createSteady() {
		return
	}
	u := newUsers(r)
	for i, step := range []vfs.OpKind{vfs.OpCreate, vfs.OpSync, vfs.OpRename} {
		var code int16
		var err error
		u.tried++
		r.freezeControllerAt(step, ".users.", func(p *process) { code, err = u.send(p) })
		if code != kerr.NotController.Code {
			t.Errorf("change a password, frozen before %s: %v, %v", step, kerr.ErrorForCode(code), err)
		}

		name := fmt.Sprint("topic-", i)
		r.freezeControllerAt(step, ".assignment.", func(p *process) { err = createOn(t, r, p, name) })
		if !errors.Is(err, kerr.NotController) {
			t.Errorf("create a topic, frozen before %s: %v", step, err)
		}
		if err := createOn(t, r, r.cluster.who(Controller), name); err != nil {
			t.Errorf("retry on the new controller, after a freeze before %s: %v", step, err)
		}
	}
}

// freezeControllerAt runs change. Before a call on a file with this prefix, it freezes the
// controller until another broker has replaced it.
func (r *run) freezeControllerAt(step vfs.OpKind, prefix string, change func(controller *process)) {
	time.Sleep(5 * time.Second) // lets the writes of the last failover end
	old := r.cluster.who(Controller)
	var met atomic.Bool
	defer r.cluster.Inject(old.Mount(testcluster.ClusterDir).Intercept(func(op vfs.Op) error {
		if op.Kind == step && strings.HasPrefix(op.Name, prefix) && !met.Swap(true) {
			testcluster.During(4800*time.Millisecond, old.Freeze) // less than the client's timeout
		}
		return nil
	}))()
	change(old)
	if r.cluster.who(Controller) == old {
		r.t.Errorf("the controller %s was not replaced", old.Name)
	}
}

func createOn(t *testing.T, r *run, p *process, name string) error {
	t.Helper()
	client := r.client(administrator, kgo.SeedBrokers(p.Address()), kgo.RequestRetries(0))
	defer client.Close()
	response, err := createTopic(t.Context(), client.SeedBrokers()[0], name, 1)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.ErrorCode)
}
