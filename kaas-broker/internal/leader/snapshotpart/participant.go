package snapshotpart

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// MaxFreeze is how long appends wait for the controller's release.
	MaxFreeze = 250 * time.Millisecond
	// idleTimeout is after how long without a call an attempt is dropped. Until then, each maintenance
	// of a partition links it first.
	idleTimeout = 15 * time.Second
)

var errNoAttempt = errors.New("it has restarted, or has dropped the attempt")

// Options are the parts of the broker that a Participant works with.
type Options struct {
	Node       int32
	Engine     *storage.Engine
	Partitions *ownership.Manager
	// Volume finds a volume, or a separate cluster directory, by the name in an assignment.Location.
	Volume func(name string) (*storage.Volume, error)
}

// Participant serves the active controller's steps. It is safe for concurrent use.
type Participant struct {
	options Options

	mu      sync.Mutex // never held across a file call
	newest  Attempt    // a delayed Freeze of an earlier one is refused
	current *part      // nil between attempts
	idle    *time.Timer
}

// New returns a participant without an attempt.
func New(o Options) *Participant { return &Participant{options: o} }

func (p *Participant) survey() Response {
	r := Response{Leaderships: describe(p.options.Partitions.Leaderships())}
	health := p.options.Partitions.Health()
	for _, f := range slices.Concat(health.Failed, health.Slots.Failed) {
		r.Offline = append(r.Offline, Offline{f.Key, f.Reason})
	}
	return r
}

func describe(all []ownership.Leadership) []Leadership {
	described := make([]Leadership, len(all))
	for i, l := range all {
		described[i] = Leadership{l.Key, int32(l.Partition.Epoch()), l.Location}
	}
	return described
}

// freeze covers only takeovers that have ended by now. A later one may adopt appends from after the
// instant.
func (p *Participant) freeze(r Request) error {
	p.mu.Lock()
	if !p.newest.before(r.Attempt) {
		p.mu.Unlock()
		return errors.New("a later attempt has begun")
	}
	previous := p.endLocked()
	p.newest, p.current = r.Attempt, freezePart(p.options, r)
	p.idle = time.AfterFunc(idleTimeout, func() { p.drop(r.Attempt) })
	p.mu.Unlock()
	previous.close()
	return nil
}

func (p *Participant) release(a Attempt) ([]Leadership, error) {
	current, done, err := p.use(a)
	if err != nil {
		return nil, err
	}
	defer done()
	if err := current.snapshot.Release(); err != nil {
		return nil, err
	}
	return describe(current.leaderships), nil
}

func (p *Participant) link(ctx context.Context, r Request) (Response, error) {
	current, done, err := p.use(r.Attempt)
	if err != nil {
		return Response{}, err
	}
	defer done()
	return current.link(ctx, r.Skip)
}

// use returns the part of an attempt, and suspends its timeout until done is called.
func (p *Participant) use(a Attempt) (_ *part, done func(), _ error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	current := p.current
	if current == nil || current.attempt != a {
		return nil, nil, errNoAttempt
	}
	p.idle.Stop()
	return current, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.current == current {
			p.idle.Reset(idleTimeout)
		}
	}, nil
}

// drop also refuses a Freeze of this attempt that is still on its way.
func (p *Participant) drop(a Attempt) {
	p.mu.Lock()
	var ended *part
	if !a.before(p.newest) {
		p.newest, ended = a, p.endLocked()
	}
	p.mu.Unlock()
	ended.close()
}

// endLocked returns the part that the caller has to close, or nil.
func (p *Participant) endLocked() *part {
	ended := p.current
	if ended != nil {
		p.current = nil
		p.idle.Stop()
		ended.snapshot.Drop()
	}
	return ended
}

// LinkNow links a partition that is about to be abandoned, if the current attempt has frozen it.
// So the deletion of a topic does not fail the attempt.
func (p *Participant) LinkNow(ctx context.Context, partition *storage.Partition) {
	p.mu.Lock()
	current := p.current
	p.mu.Unlock()
	if current != nil && current.byPartition[partition] != nil {
		_, _ = current.snapshot.Link(ctx, partition) // the step Link gets the same result
	}
}

// Close drops the current attempt.
func (p *Participant) Close() {
	p.mu.Lock()
	ended := p.endLocked()
	p.mu.Unlock()
	ended.close()
}
