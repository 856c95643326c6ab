package snapshot

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	maxAttempts  = 5
	firstBackoff = 100 * time.Millisecond
	maxBackoff   = 2 * time.Second
	// maxCreations is how many results are remembered for the clients that poll.
	maxCreations = 16
)

var errCanceled = errors.New("kaas snapshots delete has canceled its creation")

// creation is one request for a snapshot or a clone, with all its attempts.
type creation struct {
	adminapi.CreateSnapshot

	name     string
	clone    *adminapi.CloneTopic    // nil for a snapshot
	mayRead  func(group string) bool // for the client that has started a clone
	result   adminapi.CloneState     // of a clone; read only after its end
	canceled chan struct{}           // closed under Manager.mu
	ended    chan struct{}

	// Manager.mu guards these.
	activity string // empty once it has ended
	failure  error
}

func (c *creation) kind() string {
	if c.clone != nil {
		return "clone"
	}
	if c.Import != nil {
		return "import"
	}
	return "snapshot"
}

// start checks a request, and hands it to Run.
func (m *Manager) start(ctx context.Context, name string, request adminapi.CreateSnapshot, dryRun bool) error {
	if id, err := uuid.Parse(request.Request); err != nil || id.String() != request.Request || request.Keep <= 0 && request.Import == nil {
		return adminapi.Refuse(kerr.InvalidRequest, "a snapshot needs a UUID for its request, and a time above 0 until its expiry")
	}
	list, err := m.read(ctx)
	if err != nil {
		return err
	}
	if dryRun {
		if err := m.checkCreation(ctx, request); err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	existing, exists := find(list, name)
	switch running := m.runningLocked(); {
	case existing.Request == request.Request || slices.ContainsFunc(m.creations, func(c *creation) bool { return c.Request == request.Request }):
		return nil // a repeat
	case running != nil && !dryRun:
		return adminapi.Refuse(kerr.ReassignmentInProgress, "%s %s is being created", running.kind(), running.name)
	case exists && !request.Replace:
		return errExists()
	case !exists && len(list.Snapshots) >= snapshots.MaxCount:
		return errTooMany()
	case dryRun:
		return nil
	}
	m.startLocked(&creation{CreateSnapshot: request, name: name})
	return nil
}

// checkCreation is the part of a dry run that an attempt checks otherwise.
func (m *Manager) checkCreation(ctx context.Context, request adminapi.CreateSnapshot) error {
	m.refreshUsage(ctx, m.volumes())
	if request.Import != nil {
		return m.checkImport(*request.Import)
	}
	for _, v := range m.volumes() {
		if err := m.checkSpace(v, snapshotDemand(v)); err != nil {
			return err
		}
	}
	return nil
}

func (m *Manager) startLocked(c *creation) {
	c.canceled, c.ended, c.activity = make(chan struct{}), make(chan struct{}), "starting"
	m.creations = append(m.creations[max(len(m.creations)+1-maxCreations, 0):], c)
	m.started <- c // empty, because no creation is running
}

func errExists() error {
	return adminapi.Refuse(kerr.DuplicateResource, "a snapshot of this name exists; delete it, or add --replace")
}

func errTooMany() error {
	return adminapi.Refuse(kerr.PolicyViolation, "there are %d snapshots, which is the limit; delete one", snapshots.MaxCount)
}

func (m *Manager) runningLocked() *creation {
	if n := len(m.creations); n > 0 && m.creations[n-1].activity != "" {
		return m.creations[n-1]
	}
	return nil
}

// create makes attempts until one succeeds or is refused.
func (m *Manager) create(term context.Context, c *creation) {
	ctx, cancel := context.WithCancelCause(term)
	defer cancel(nil)
	go func() { // ends with ctx
		select {
		case <-c.canceled:
			cancel(errCanceled)
		case <-ctx.Done():
		}
	}()
	began, log := time.Now(), m.Logger.With().Str(c.kind(), c.name).Logger()
	var err error
	for try := 1; ; try++ {
		err = m.attempt(ctx, term, c, try)
		if err == nil || isRefusal(err) {
			break
		}
		if try == maxAttempts {
			err = fmt.Errorf("%d attempts have failed, the last because %w", try, err)
			break
		}
		log.Info().Err(err).Msg("attempt to create the " + c.kind() + " has failed")
		if err = retry.Sleep(ctx, retry.Delay(firstBackoff, maxBackoff, try)); err != nil {
			break
		}
	}
	switch {
	case term.Err() != nil:
		return // it stays running for this term's last answers, and the client asks the next controller
	case err != nil:
		log.Warn().Err(err).Msg(c.kind() + " was not created")
	default:
		log.Info().Dur("took", time.Since(began)).Msg(c.kind() + " created")
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	c.activity, c.failure = "", err
	close(c.ended)
}

// isRefusal reports whether another attempt would fail in the same way.
func isRefusal(err error) bool {
	_, refused := errors.AsType[*kerr.Error](err)
	_, notAdded := errors.AsType[*metastore.CloneRefusedError](err)
	return refused || notAdded
}

// cancelCreation ends the creation of a snapshot with that name, and reports whether there was one.
func (m *Manager) cancelCreation(ctx context.Context, name string) bool {
	m.mu.Lock()
	c := m.runningLocked()
	if c == nil || c.clone != nil || c.name != name {
		m.mu.Unlock()
		return false
	}
	select {
	case <-c.canceled:
	default:
		close(c.canceled)
	}
	m.mu.Unlock()
	select {
	case <-c.ended:
	case <-ctx.Done():
	}
	return true
}

func (m *Manager) describeCreations() (all []adminapi.SnapshotCreation) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.creations {
		described := adminapi.SnapshotCreation{Name: c.name, Request: c.Request, Activity: c.activity}
		if c.failure != nil {
			described.Error = c.failure.Error()
		}
		if c.clone == nil {
			all = append(all, described)
		}
	}
	return all
}
