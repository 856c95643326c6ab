package broker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// changePatience is how long a change of the policy is tried: requests for one have no time of
	// their own, and clients wait so long by default (request.timeout.ms).
	changePatience = 30 * time.Second
)

// policies are what administrators have decided about users and brokers: the newest that this
// broker knows, and the way to change it while this broker is controller. It is safe for concurrent
// use.
type policies struct {
	// inOffice reports whether this broker is controller, perhaps before its ledger is open. nil: it
	// always is.
	inOffice func() bool
	current  atomic.Pointer[policy.Policy]
	// readAt is when the last successful look at the cluster directory began; nil before the first.
	readAt atomic.Pointer[time.Time]

	applying  sync.Mutex // held while a policy is applied
	followers []func(*policy.Policy)

	mu      sync.Mutex
	office  *policyOffice // nil while there is none
	changed chan struct{} // closed and replaced when office changes
}

var _ api.Policies = (*policies)(nil)

// policyOffice changes the policy in one epoch of the controller.
type policyOffice struct {
	ledger *policy.Ledger
	// applied waits some seconds for all brokers to apply the newest policy, or else returns
	// office.ErrUnconfirmed. nil: there are no others.
	applied func(ctx context.Context) error
}

func newPolicies() *policies {
	p := &policies{changed: make(chan struct{})}
	p.current.Store(policy.New())
	return p
}

// Current implements api.Policies.
func (p *policies) Current() *policy.Policy { return p.current.Load() }

// known reports whether there is a policy that a controller has made: without one, nobody's rights
// are known.
func (p *policies) known() bool { return p.Current().Version != assignment.Version{} }

// follow calls apply with the present policy and then with each newer one, in order, before anybody
// is told of it. Apply must return soon and must not call p.
func (p *policies) follow(apply func(*policy.Policy)) {
	p.applying.Lock()
	defer p.applying.Unlock()
	p.followers = append(p.followers, apply)
	apply(p.Current())
}

// apply makes the broker work by a policy, unless it knows a newer one.
func (p *policies) apply(next *policy.Policy) {
	p.applying.Lock()
	defer p.applying.Unlock()
	if next.Compare(p.Current().Version) <= 0 {
		return
	}
	for _, apply := range p.followers {
		apply(next)
	}
	p.current.Store(next)
}

// read applies the newest file, unless this broker works by the version that is named already. It
// is for brokers without a controller.
func (p *policies) read(root vfs.Dir, named assignment.Version) error {
	if p.known() && named.Compare(p.Current().Version) <= 0 {
		return nil
	}
	next, err := policy.Read(root)
	if errors.Is(err, fs.ErrNotExist) && named == (assignment.Version{}) {
		return nil // no controller has made one yet
	}
	if err != nil {
		return err
	}
	p.apply(next)
	return nil
}

// Change implements api.Policies. Other errors than those of edit: metastore.ErrNoController, and
// those of policy.Ledger. With office.ErrUnconfirmed the change is made.
func (p *policies) Change(ctx context.Context, edit func(next *policy.Policy) error) (*policy.Policy, error) {
	ctx, cancel := context.WithTimeout(ctx, changePatience)
	defer cancel()
	office, err := p.await(ctx)
	if err != nil {
		return nil, err
	}
	made, err := office.ledger.Change(ctx, edit)
	if err != nil || office.applied == nil {
		return made, err
	}
	return made, office.applied(ctx)
}

// await waits for an epoch of this broker that is about to begin: its first one, or the next after a
// write has failed.
func (p *policies) await(ctx context.Context) (*policyOffice, error) {
	for {
		p.mu.Lock()
		office, changed := p.office, p.changed
		p.mu.Unlock()
		if office != nil {
			return office, nil
		}
		if p.inOffice != nil && !p.inOffice() {
			return nil, metastore.ErrNoController
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", metastore.ErrNoController, context.Cause(ctx))
		}
	}
}

// set has changes go to the office of an epoch; nil: there is none now.
func (p *policies) set(office *policyOffice) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.office = office
	close(p.changed)
	p.changed = make(chan struct{})
}

// openPolicies begins a controller's epoch for the policy, beside that of the assignment, which
// names its newest version from then on. Who is sent one has both.
func (b *Broker) openPolicies(ledger *assignment.Ledger, check func() error) (*policy.Ledger, error) {
	present := ledger.Current()
	decided, err := policy.Open(b.stores.Cluster.Root(), policy.Options{
		Epoch: present.Epoch, Known: present.Policy, Check: check, Logger: b.log,
		Publish: func(p *policy.Policy) {
			b.policies.apply(p)
			ledger.Tell(func(d *assignment.Draft) { d.SetPolicy(p.Version) })
		},
	})
	if err != nil {
		return nil, fmt.Errorf("cluster directory %s: %w", b.config.ClusterDir, err)
	}
	return decided, nil
}
