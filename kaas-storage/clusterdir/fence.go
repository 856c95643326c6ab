package clusterdir

import (
	"context"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// ClaimAbove is Claim with an epoch above the given one.
func (d *Dir) ClaimAbove(ctx context.Context, epoch storage.Epoch) (storage.Epoch, error) {
	d.noteClaim(int64(epoch))
	return d.Claim(ctx)
}

// FenceLog takes the claim in a partition's directory over, without opening the log. To the next leader
// it looks like a takeover that died after its claim. A leader that uses a journal is fenced only
// together with storage.FenceJournals. Like Dir.Claim, it can be interrupted and repeated.
func FenceLog(ctx context.Context, dir vfs.Dir) error {
	if l, err := (numbers{dir: dir, format: claimFormat}).list(); err != nil || len(l.taken) == 0 {
		return err // without a claim there is no leader
	}
	taken, err := takeClaim(ctx, dir, 0, storage.RemoveClaim)
	if err != nil {
		return err
	}
	return taken.handle.Close()
}
