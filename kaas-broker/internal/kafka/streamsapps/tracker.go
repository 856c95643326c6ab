// Package streamsapps runs the creation of streams groups' internal topics in the background, and
// remembers why applications cannot start. Nothing is stored: after a failover, the next heartbeat
// starts another attempt.
package streamsapps

import (
	"context"
	"maps"
	"sync"
	"time"
)

const (
	// maxAttempts bounds the goroutines that wait for a stalled controller.
	maxAttempts = 256
	// failureRetention is how long a failure outlasts its backoff if no member tries again.
	failureRetention = time.Minute
	// refusalRetention is above the longest time that Kubernetes waits to restart a pod.
	refusalRetention = 10 * time.Minute
)

// Tracker belongs to one broker. It is safe for concurrent use.
type Tracker struct {
	ctx      context.Context // of the attempts
	cancel   context.CancelFunc
	attempts sync.WaitGroup

	mu        sync.Mutex
	running   map[string]bool    // by group
	failures  map[string]failure // by group
	nextSweep time.Time
	refused   string // the last group that got Refuse
	refusedAt time.Time
}

type failure struct {
	text           string
	retry, expires time.Time
}

// Attempt creates topics, and returns a sentence about those that failed, or "".
type Attempt func(context.Context) string

// New returns a tracker. Run ends its attempts.
func New() *Tracker {
	ctx, cancel := context.WithCancel(context.Background())
	return &Tracker{ctx: ctx, cancel: cancel, running: map[string]bool{}, failures: map[string]failure{}}
}

// Run waits for the end of ctx. Then it cancels the attempts, and waits for them.
func (t *Tracker) Run(ctx context.Context) error {
	<-ctx.Done()
	t.mu.Lock()
	t.cancel()
	t.mu.Unlock()
	t.attempts.Wait()
	return nil
}

// Create calls prepare, and runs its result in the background. It does neither while the group has
// an attempt, or within backoff of a failed one.
func (t *Tracker) Create(group string, backoff time.Duration, prepare func() Attempt) {
	if !t.begin(group) {
		return
	}
	attempt := Attempt(func(context.Context) string { return "" })
	defer func() { go t.finish(group, backoff, attempt) }() // also after a panic, or Run would hang
	attempt = prepare()
}

func (t *Tracker) begin(group string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ctx.Err() != nil || t.running[group] || len(t.running) >= maxAttempts || time.Now().Before(t.failures[group].retry) {
		return false
	}
	t.running[group] = true
	t.attempts.Add(1)
	return true
}

func (t *Tracker) finish(group string, backoff time.Duration, attempt Attempt) {
	defer t.attempts.Done()
	text := attempt(t.ctx)
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.running, group)
	delete(t.failures, group)
	if text != "" {
		t.failLocked(group, text, time.Now().Add(backoff))
	}
}

// Deny records that a member may not create the topics. It starts no backoff, because another
// member may have the ACLs.
func (t *Tracker) Deny(group, text string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now := time.Now(); !now.Before(t.failures[group].retry) {
		t.failLocked(group, text, now)
	}
}

func (t *Tracker) failLocked(group, text string, retry time.Time) {
	if now := time.Now(); now.After(t.nextSweep) {
		maps.DeleteFunc(t.failures, func(_ string, f failure) bool { return now.After(f.expires) })
		t.nextSweep = now.Add(failureRetention)
	}
	t.failures[group] = failure{text, retry, retry.Add(failureRetention)}
}

// Failure says why a group's internal topics were lately not created, or is empty. It names topics.
// backingOff is false for a denial, and once the next attempt may begin.
func (t *Tracker) Failure(group string) (text string, backingOff bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f, now := t.failures[group], time.Now()
	if now.After(f.expires) {
		return "", false
	}
	return f.text, now.Before(f.retry)
}

// Refuse records that a group has tried the protocol while it is disabled.
func (t *Tracker) Refuse(group string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.refused, t.refusedAt = group, time.Now()
}

// Refused returns the last group that got Refuse, for ten minutes.
func (t *Tracker) Refused() (group string, recent bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.refused, time.Since(t.refusedAt) < refusalRetention
}
