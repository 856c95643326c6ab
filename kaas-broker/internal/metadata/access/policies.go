package access

import (
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Policies holds the newest policy that this broker knows. It is safe for concurrent use.
type Policies struct {
	current atomic.Pointer[policy.Policy]
	latest  atomic.Pointer[policy.Policy] // current, or the one that the followers are applying

	applying  sync.Mutex // held while a policy is applied
	followers []func(*policy.Policy)
}

// NewPolicies starts with an empty policy.
func NewPolicies() *Policies {
	p := &Policies{}
	p.current.Store(policy.New())
	p.latest.Store(p.Current())
	return p
}

// Current is the newest policy. It never blocks and is never nil.
func (p *Policies) Current() *policy.Policy { return p.current.Load() }

// Known reports whether a controller's policy has been applied. Before that no ACL is known.
func (p *Policies) Known() bool { return p.Current().Version != assignment.Version{} }

// Follow calls apply with the current policy, and then with each newer one before Current returns
// it. apply must return soon and must not call p.
func (p *Policies) Follow(apply func(*policy.Policy)) {
	p.applying.Lock()
	defer p.applying.Unlock()
	p.followers = append(p.followers, apply)
	apply(p.Current())
}

// Apply puts a policy in force, unless a newer one is.
func (p *Policies) Apply(next *policy.Policy) {
	p.applying.Lock()
	defer p.applying.Unlock()
	if next.Compare(p.Current().Version) <= 0 {
		return
	}
	p.latest.Store(next)
	for _, apply := range p.followers {
		apply(next)
	}
	p.current.Store(next)
}

// Read applies the newest policy file of the cluster directory, unless the version that the
// assignment names is in force already. It is for brokers without a controller. stored is as for
// policy.Policy.CheckNotOlder.
func (p *Policies) Read(root vfs.Dir, named, stored assignment.Version) error {
	if p.Known() && named.Compare(p.Current().Version) <= 0 {
		return nil
	}
	next, err := policy.ReadAtLeast(root, named)
	if errors.Is(err, fs.ErrNotExist) && named == (assignment.Version{}) {
		return nil // no controller has written one yet
	}
	if err != nil {
		return err
	}
	if err := next.CheckNotOlder(stored); err != nil {
		return err
	}
	p.Apply(next)
	return nil
}
