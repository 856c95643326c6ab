package clusterdir

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"time"

	fencing "github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// quietPeriod is how long a directory must stay unchanged before it is moved. Each broker of a
// cluster renames an entry in it every second.
const quietPeriod = 5 * time.Second

// Move moves a cluster directory into an empty directory, usually on another volume. All brokers
// must be stopped: the error wraps ErrInUse while the source changes. After a failure, the same
// call finishes the move, and a call with from and to exchanged takes it back.
//
// The two identity files record the progress. Each step is durable before the next begins:
//
//	step                           source  target    Open accepts
//	reserve the target             active  incoming  the source
//	retire the source, then copy   moved   incoming  neither
//	activate the target            moved   active    the target
//	remove the source's contents   moved   active    the target
//
// Each change of state is one rename, and the two directories are never both active. The source
// stays complete until the target is active, and each attempt copies all of it again. Both files
// carry a random id of the move, so a retired source is never copied to, or removed for, any other
// target.
//
// Brokers that start meanwhile are refused. A frozen broker acknowledges nothing more, because
// every claim in the source is taken over, and every journal fenced, before the copy. An earlier
// Move loses its claim too, and stops at the next file. Its work on the current file is not fenced,
// so callers must not run two at once.
func Move(ctx context.Context, from, to vfs.Dir) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	m := &move{from: from, to: to}
	if err := m.readState(); err != nil {
		return err
	}
	next, err := planMove(m.source, m.target)
	if err != nil {
		return err
	}
	switch next {
	case beginMove, resumeMove:
		err = m.transfer(ctx)
	case revertMove:
		err = m.revert(ctx)
	case finishMove:
	case skipMove:
		return nil
	}
	if err != nil {
		return err
	}
	return emptyTree(from, contents, ctx.Err)
}

// moveAction is what an attempt has to do.
type moveAction int

const (
	beginMove moveAction = iota
	resumeMove
	revertMove // the source is the target of an unfinished move
	finishMove // only the source's contents are left to remove
	skipMove   // the move to revert had not begun
)

// planMove decides by the identity files. The zero identity stands for a missing file.
func planMove(source, target identity) (moveAction, error) {
	sameMove := source.Move == target.Move
	switch {
	case source.State == stateSnapshot || target.State == stateSnapshot:
		return 0, ErrSnapshot
	case source == identity{} && target.active():
		return skipMove, nil
	case source == identity{}:
		return 0, fmt.Errorf("source: %w", ErrMissing)
	case target != identity{} && target.ClusterID != source.ClusterID:
		return 0, fmt.Errorf("target: %w", ErrForeignCluster)
	case source.active() && target.active():
		return 0, errors.New("the target holds a copy of this cluster directory; remove the outdated one")
	case source.active():
		return beginMove, nil
	case source.State == stateMoved && target.State == stateIncoming && sameMove:
		return resumeMove, nil
	case source.State == stateIncoming && target.State == stateMoved && sameMove:
		return revertMove, nil
	case target.active() && (sameMove || source.State == stateIncoming):
		return finishMove, nil
	}
	return 0, fmt.Errorf("source: %w, and the target is not the other end of that move", ErrMoved)
}

// move is one attempt.
type move struct {
	from, to       vfs.Dir
	source, target identity
}

func (m *move) readState() (err error) {
	m.source, err = durableIdentity(m.from)
	if err != nil {
		return fmt.Errorf("source: %w", err)
	}
	m.target, err = durableIdentity(m.to)
	if err != nil {
		return fmt.Errorf("target: %w", err)
	}
	if m.target != (identity{}) {
		return nil
	}
	entries, err := contents(m.to)
	if err == nil && len(entries) > 0 {
		return fmt.Errorf("target: %w: it has %s", vfs.ErrNotEmpty, entries[0].Name)
	}
	return err
}

// durableIdentity syncs what it has read: an earlier attempt may have died before its own sync.
func durableIdentity(root vfs.Dir) (identity, error) {
	content, err := loadIdentity(root)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return identity{}, err
	}
	return content, root.Sync()
}

func (m *move) transfer(ctx context.Context) error {
	if err := unchangedDuring(m.from, func() error { return awaitQuietPeriod(ctx) }); err != nil {
		return err
	}
	return m.withClaim(ctx, m.from, func(check func() error) error {
		id := m.source.Move
		in := func(state string) identity {
			return identity{ClusterID: m.source.ClusterID, State: state, Move: id, Format: m.source.Format}
		}
		if m.source.active() {
			id = rand.Text()
			if err := writeIdentity(m.to, in(stateIncoming), check); err != nil {
				return err
			}
			if err := writeIdentity(m.from, in(stateMoved), check); err != nil {
				return err
			}
		}
		if err := takeClaimsBelow(ctx, m.from); err != nil {
			return err
		}
		// A bound log checks its journal's claim instead of its own.
		if err := logtool.FenceJournals(m.from); err != nil {
			return err
		}
		if err := emptyTree(m.to, contents, check); err != nil {
			return err
		}
		if err := unchangedDuring(m.from, func() error { return copyTree(m.from, m.to, contents, check) }); err != nil {
			return err
		}
		return writeIdentity(m.to, in(""), check)
	})
}

// revert activates the retired directory again. It is complete, since its copy was never active.
func (m *move) revert(ctx context.Context) error {
	return m.withClaim(ctx, m.to, func(check func() error) error {
		return writeIdentity(m.to, identity{ClusterID: m.target.ClusterID, Format: m.target.Format}, check)
	})
}

// withClaim claims root and runs work, which calls check before each change.
func (m *move) withClaim(ctx context.Context, root vfs.Dir, work func(check func() error) error) error {
	own, err := takeClaim(ctx, root, 0, fencing.Remove)
	if err != nil {
		return err
	}
	defer own.handle.Close()
	if err := fenceFormat(root); err != nil {
		return err
	}
	// The plan was made without the claim.
	current := move{from: m.from, to: m.to}
	if err := current.readState(); err != nil {
		return err
	}
	if current.source != m.source || current.target != m.target {
		return ErrFenced
	}
	return work(func() error { return errors.Join(ctx.Err(), checkHandle(own.handle)) })
}

// takeClaimsBelow fences the leaders of all logs below root. To the next leader it looks like a
// takeover that died after its claim.
func takeClaimsBelow(ctx context.Context, root vfs.Dir) error {
	return eachEntry(root, contents, func(entry vfs.Entry) error {
		if !entry.IsDir {
			return nil
		}
		return inDir(root, entry.Name, func(dir vfs.Dir) error {
			highest, err := numbers{dir: dir, format: claimFormat}.highest()
			if err != nil {
				return err
			}
			if highest < 0 {
				return takeClaimsBelow(ctx, dir)
			}
			return FenceLog(ctx, dir)
		})
	})
}

func writeIdentity(root vfs.Dir, content identity, check func() error) error {
	data, err := content.encode()
	if err != nil {
		return err
	}
	if err := check(); err != nil {
		return err
	}
	return vfs.WriteFileAtomic(root, IdentityName, data)
}

func awaitQuietPeriod(ctx context.Context) error {
	if retry.Sleep(ctx, quietPeriod) != nil {
		return ctx.Err()
	}
	return nil
}
