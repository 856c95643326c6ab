package clusterdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"time"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	fencing "github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const maxEpoch = math.MaxInt32

// claim is the right to run on this directory, until a process removes it.
type claim struct {
	epoch  storage.Epoch
	handle vfs.Claim
}

// Claim takes the directory over from its current holder. It returns ErrFenced when another process
// is taking it at the same time with a higher epoch: of two, the later one wins. A second call
// takes a higher epoch. storage.ErrRemovalUnnoticed means that the file system does not fence.
//
// Any number of processes may call it at once, and only one claim is left. An interrupted call
// needs no cleanup, because the next one takes a higher epoch and removes the lower claims. The
// claim is checked through an open handle, so a later directory of the same name does not revive
// it.
func (d *Dir) Claim(ctx context.Context) (storage.Epoch, error) {
	taken, err := takeClaim(ctx, d.root, d.unseen.Load(), d.removeClaim)
	if err != nil {
		return 0, err
	}
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.claim != nil {
		_ = d.claim.handle.Close()
	}
	d.claim = taken
	d.noteClaim(int64(taken.epoch))
	return taken.epoch, nil
}

// noteClaim does not use d.mutex, which is held during file calls that may hang.
func (d *Dir) noteClaim(epoch int64) {
	for unseen := d.unseen.Load(); unseen <= epoch; unseen = d.unseen.Load() {
		d.unseen.CompareAndSwap(unseen, epoch+1)
	}
}

// claimRemover is fencing.Remove, or a variant of it.
type claimRemover func(dir vfs.Dir, name string) error

// takeClaim makes a claim of at least that epoch, and removes all lower ones.
func takeClaim(ctx context.Context, dir vfs.Dir, least int64, remove claimRemover) (*claim, error) {
	if err := context.Cause(ctx); err != nil {
		return nil, fmt.Errorf("claim cluster directory: %w", err)
	}
	names := numbers{dir: dir, format: claimFormat, least: least}
	epoch, err := names.takeNext()
	if err != nil {
		return nil, fmt.Errorf("claim cluster directory: %w", err)
	}
	handle, err := dir.OpenClaim(claimFormat.name(epoch))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrFenced
	} else if err != nil {
		return nil, fmt.Errorf("hold claim on cluster directory: %w", err)
	}
	if err := evict(ctx, names, epoch, remove); err != nil {
		_ = handle.Close()
		return nil, fmt.Errorf("claim cluster directory: %w", err)
	}
	// A later process may have removed this claim since it was made; only a check after the last
	// listing shows that it stands.
	if err := checkHandle(handle); err != nil {
		_ = handle.Close()
		return nil, fmt.Errorf("claim cluster directory: %w", err)
	}
	return &claim{epoch: storage.Epoch(epoch), handle: handle}, nil
}

// evict removes every lower claim until one's own is the only one and the highest, and gives way
// only to a higher one.
func evict(ctx context.Context, names numbers, own int64, remove claimRemover) error {
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		l, err := names.list()
		if err != nil {
			return err
		}
		lower := 0
		for _, number := range l.taken {
			if number > own {
				return ErrFenced
			}
			if number < own {
				lower++
				if err := remove(names.dir, names.format.name(number)); err != nil {
					return fmt.Errorf("remove earlier claim: %w", err)
				}
			}
		}
		if lower == 0 {
			return nil
		}
		// The removal is what fences the earlier owner; a crash must not bring its claim back.
		if err := names.dir.Sync(); err != nil {
			return fmt.Errorf("sync removed claims: %w", err)
		}
	}
}

func (d *Dir) removeClaim(dir vfs.Dir, name string) error {
	err := fencing.Remove(dir, name)
	if d.allowUnsafe && errors.Is(err, storage.ErrRemovalUnnoticed) {
		d.logger.Error().Err(err).Msg("cluster directory does not fence, and is used because unsafe storage is allowed")
		return nil
	}
	return err
}

// Claimed returns the highest epoch of all claims in the directory, and false if there is none. A
// higher epoch than before shows that another process has begun to take the directory over.
func (d *Dir) Claimed() (storage.Epoch, bool, error) {
	l, err := numbers{dir: d.root, format: claimFormat}.list()
	if err != nil {
		return 0, false, fmt.Errorf("look for claims: %w", err)
	}
	if len(l.taken) == 0 {
		return 0, false, nil
	}
	highest := l.taken[len(l.taken)-1]
	d.noteClaim(highest)
	return storage.Epoch(highest), true, nil
}

// CheckNoSuccessor returns nil if the directory still has this cluster's id, and shows no epoch above
// the given one. A claim of that epoch that is gone was then removed by another program, not by a
// broker. The error is ErrFenced if there is a higher epoch.
func (d *Dir) CheckNoSuccessor(epoch storage.Epoch) error {
	highest, err := numbers{dir: d.root, format: claimFormat}.highest()
	if err != nil {
		return fmt.Errorf("look for claims: %w", err)
	}
	if highest > int64(epoch) {
		return ErrFenced
	}
	return d.checkIdentity()
}

// CheckClaim returns nil while the claim exists, ErrFenced once another process has removed it. Any
// other error, ErrNotClaimed among them, means that it was not checked. It asks the file server and
// has no timeout.
func (d *Dir) CheckClaim() error {
	d.mutex.Lock()
	current := d.claim
	d.mutex.Unlock()
	if current == nil {
		return ErrNotClaimed
	}
	return checkHandle(current.handle)
}

// checkHandle returns ErrFenced if the claim has been removed.
func checkHandle(handle vfs.Claim) error {
	err := handle.Check()
	switch {
	case err == nil:
		return nil
	case errors.Is(err, vfs.ErrUnlinked):
		return ErrFenced
	default:
		return fmt.Errorf("check claim on cluster directory: %w", err)
	}
}

// Watch checks the claim about every second. It returns ErrFenced when another process has taken
// over, ErrNotClaimed without a claim, vfs.ErrMountLost on a dead mount, and nil when ctx ends. Any
// other failure is logged and retried: it says nothing about the claim.
func (d *Dir) Watch(ctx context.Context) error {
	ticker := time.NewTicker(d.interval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		err := d.CheckClaim()
		if errors.Is(err, ErrFenced) || errors.Is(err, ErrNotClaimed) || errors.Is(err, vfs.ErrMountLost) {
			return err
		}
		if err != nil {
			d.logger.Warn().Err(err).Msg("claim on the cluster directory could not be checked")
		}
	}
}

// ClaimAbove is Claim with an epoch above the given one.
func (d *Dir) ClaimAbove(ctx context.Context, epoch storage.Epoch) (storage.Epoch, error) {
	d.noteClaim(int64(epoch))
	return d.Claim(ctx)
}

// FenceLog takes the claim in a partition's directory over, without opening the log. To the next leader
// it looks like a takeover that died after its claim. A leader that uses a journal is fenced only
// together with logtool.FenceJournals. Like Dir.Claim, it can be interrupted and repeated.
func FenceLog(ctx context.Context, dir vfs.Dir) error {
	if l, err := (numbers{dir: dir, format: claimFormat}).list(); err != nil || len(l.taken) == 0 {
		return err // without a claim there is no leader
	}
	taken, err := takeClaim(ctx, dir, 0, fencing.Remove)
	if err != nil {
		return err
	}
	return taken.handle.Close()
}
