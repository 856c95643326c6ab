package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/backupstate"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
)

const (
	// maxBackupText bounds each text that a client stores in the backup state.
	maxBackupText = 1000
	// maxOwn is the backup that a run has accepted and the one that it makes.
	maxOwn = 2
)

// backupLease times the silence of the run that holds the lease. Only the holder's id is stored, so no
// clocks are compared, and a failover does not end a run.
type backupLease struct {
	mu    sync.Mutex
	run   string
	heard time.Time
}

func (l *backupLease) renew(run string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.run, l.heard = run, time.Now()
}

// silence counts from the first call for a run that this term has not heard.
func (l *backupLease) silence(run string) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.run != run {
		l.run, l.heard = run, time.Now()
	}
	return time.Since(l.heard)
}

// changeBackup serves a step of `kaas backups create` or `adopt`.
func (m *Manager) changeBackup(ctx context.Context, c adminapi.BackupChange) error {
	if m.inMemory() {
		return adminapi.Refuse(kerr.InvalidRequest, "this broker keeps its records in memory; a backup needs --data-dir")
	}
	if !isValidBackupChange(c) {
		return adminapi.Refuse(kerr.InvalidRequest, "the request is no valid step of a backup")
	}
	if c.Step == adminapi.BackupRenew { // it writes nothing, and must not wait for a large snapshot's turn
		return m.onVolumes(ctx, m.reading, m.volumes()[:1], func(roots snapshots.Roots) error {
			s, err := backupstate.Read(m.Stores.Cluster.Root())
			return cmp.Or(err, m.renewBackup(&s, c.Run), roots[0].Claim())
		})
	}
	return m.editBackupState(ctx, func(s *backupstate.State) error { return m.applyBackupChange(s, c) })
}

func isValidBackupChange(c adminapi.BackupChange) bool {
	isInvalid := func(text string) bool { return text == "" || len(text) > maxBackupText }
	namesBackups := !isInvalid(c.Series) && len(c.Own) > 0 && len(c.Own) <= maxOwn && !slices.ContainsFunc(c.Own, isInvalid)
	switch c.Step {
	case adminapi.BackupBegin, adminapi.BackupRenew, adminapi.BackupEnd:
		return !isInvalid(c.Run)
	case adminapi.BackupOwn:
		return !isInvalid(c.Run) && namesBackups
	case adminapi.BackupAdopt:
		return namesBackups
	default:
		return false
	}
}

func (m *Manager) applyBackupChange(s *backupstate.State, c adminapi.BackupChange) error {
	switch c.Step {
	case adminapi.BackupBegin:
		return m.beginBackup(s, c.Run)
	case adminapi.BackupOwn:
		s.SetOwn(c.Series, c.Own)
		return m.renewBackup(s, c.Run)
	case adminapi.BackupAdopt: // it keeps the ids of a run that is under way
		own := slices.DeleteFunc(s.Own(c.Series), func(id string) bool { return slices.Contains(c.Own, id) })
		s.SetOwn(c.Series, slices.Concat(own[max(len(own)-maxOwn, 0):], c.Own))
		if s.Failure != "" && c.Failure != "" {
			s.Failure = storedText(c.Failure)
		}
	default:
		if s.Run == c.Run {
			m.endBackup(s, c.Failure)
		}
	}
	return nil
}

func (m *Manager) beginBackup(s *backupstate.State, run string) error {
	if s.Run != "" && s.Run != run {
		if m.backupLease.silence(s.Run) < adminapi.BackupTakeover {
			return adminapi.Refuse(kerr.ReassignmentInProgress, "another backup is running since %s", s.Started.UTC().Format(time.RFC3339))
		}
		m.endBackup(s, silentRun)
	}
	if s.Run == "" {
		s.Run, s.Started = run, m.Now()
	}
	return m.renewBackup(s, run)
}

func (m *Manager) renewBackup(s *backupstate.State, run string) error {
	if s.Run != run {
		return adminapi.Refuse(kerr.ResourceNotFound, "this run has lost its lease")
	}
	m.backupLease.renew(run)
	return nil
}

const silentRun = "it has stopped renewing its lease: it was killed, or cannot reach the brokers"

func (m *Manager) endBackup(s *backupstate.State, failure string) {
	s.Failure, s.FailedAt = "", time.Time{}
	if failure != "" {
		s.Failure, s.FailedAt = storedText(failure), s.Started
		m.Logger.Warn().Str("reason", s.Failure).Msg("backup has failed")
	}
	s.Run, s.Started = "", time.Time{}
}

func storedText(text string) string {
	return fmt.Sprintf("%.*s", maxBackupText, strings.Join(strings.Fields(text), " "))
}

// expireBackup stores the failure of a run that has been silent for too long.
func (m *Manager) expireBackup(ctx context.Context) error {
	if known := m.Known(); known == nil || known.Backup.RunningSince.IsZero() {
		return nil
	}
	return m.editBackupState(ctx, func(s *backupstate.State) error {
		if s.Run == "" || m.backupLease.silence(s.Run) < adminapi.BackupLapse {
			return errUnchanged
		}
		m.endBackup(s, silentRun)
		return nil
	})
}

// errUnchanged ends an edit that has nothing to write.
var errUnchanged = errors.New("the backup state is unchanged")

// editBackupState stores what edit has changed, unless it fails.
func (m *Manager) editBackupState(ctx context.Context, edit func(*backupstate.State) error) error {
	err := m.inTurn(ctx, m.volumes()[:1], func(roots snapshots.Roots) error { return m.editBackupStateInTurn(roots, edit) })
	if errors.Is(err, errUnchanged) {
		return nil
	}
	if err == nil {
		_, _ = m.read(ctx) // the next upkeep repeats it
	}
	return err
}

func (m *Manager) editBackupStateInTurn(roots snapshots.Roots, edit func(*backupstate.State) error) error {
	s, err := backupstate.Read(m.Stores.Cluster.Root())
	if err != nil {
		return err
	}
	if err := edit(&s); err != nil {
		return err
	}
	if err := backupstate.Write(m.Stores.Cluster.Root(), s); err != nil {
		return err
	}
	return roots[0].Claim()
}

// recordBackup stores that a snapshot has been backed up. It runs in the turn of the snapshot's removal.
func (m *Manager) recordBackup(roots snapshots.Roots, backedUp adminapi.Snapshot, sameFileSystem bool) error {
	return m.editBackupStateInTurn(roots, func(s *backupstate.State) error {
		// A later time stays, unless a wrong clock has dated it.
		if !backedUp.Created.Before(s.LastBackup) || s.LastBackup.After(m.earlier()) {
			s.LastElsewhere = cmp.Or(s.LastElsewhere, new(s.LastBackup))
			if !sameFileSystem {
				s.LastElsewhere = nil
			}
			s.LastBackup = backedUp.Created
		}
		s.Confirmed = backedUp.ID
		if s.Run == "" { // a run can still fail, and reports its own result
			m.endBackup(s, "")
		}
		return nil
	})
}

// isConfirmed recognizes the repeat of a deletion whose response was lost. A refusal would make the
// client discard a good backup.
func (m *Manager) isConfirmed(o adminapi.DeleteSnapshot) (bool, error) {
	if !o.BackedUp || o.ID == "" {
		return false, nil
	}
	s, err := backupstate.Read(m.Stores.Cluster.Root())
	return s.Confirmed == o.ID, err
}

func (m *Manager) describeBackups(s backupstate.State) *adminapi.BackupState {
	described := &adminapi.BackupState{
		ClusterID: m.Stores.Cluster.ClusterID(), Repaired: s.Repaired, RunningSince: s.Started, Failure: s.Failure, FailedAt: s.FailedAt,
		LastElsewhere: s.LastElsewhere,
	}
	for _, series := range s.Series {
		described.Series, described.Own = append(described.Series, series.Name), append(described.Own, series.Own...)
	}
	return described
}
