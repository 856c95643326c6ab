package stores

import (
	"context"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// ErrFenced means that another process has taken over the data or cluster directory.
var ErrFenced = errors.New("another process has taken over this broker's directory")

// Claim is the fencing token on the cluster directory. A single broker takes it here; in a cluster
// the election does. Only Check and Superseded are safe for concurrent use.
type Claim struct {
	dir     *clusterdir.Dir
	private bool // dev mode: no other process can reach the directory, so nothing is claimed
	epoch   storage.Epoch
	// renewing holds a token during Renew, whose new claim must not be taken for a successor's.
	renewing chan struct{}
}

// Epoch is that of the last Take or Renew.
func (c *Claim) Epoch() storage.Epoch { return c.epoch }

// Take claims the directory, which fences the previous holder.
func (c *Claim) Take(ctx context.Context) error { return c.takeAbove(ctx, storage.NoEpoch) }

func (c *Claim) takeAbove(ctx context.Context, epoch storage.Epoch) (err error) {
	c.epoch, err = c.dir.ClaimAbove(ctx, epoch)
	if errors.Is(err, clusterdir.ErrFenced) {
		return fmt.Errorf("%w: %w", ErrFenced, err)
	}
	return err
}

// Renew moves on to a new epoch. It fails with clusterdir.ErrFenced if another process has taken
// the directory over: two processes never fight over one directory.
func (c *Claim) Renew(ctx context.Context) error {
	if c.private {
		return nil
	}
	c.renewing <- struct{}{}
	defer func() { <-c.renewing }()
	if err := c.checkSuccessor(); err != nil {
		return err
	}
	epoch, err := c.dir.Claim(ctx)
	if err == nil {
		c.epoch = epoch
	}
	return err
}

// Superseded reports whether another process has taken the directory over. If the claim was only
// removed, Renew takes a higher one.
func (c *Claim) Superseded() bool {
	c.renewing <- struct{}{}
	defer func() { <-c.renewing }()
	return errors.Is(c.checkSuccessor(), clusterdir.ErrFenced)
}

func (c *Claim) checkSuccessor() error {
	err := c.dir.CheckClaim()
	if errors.Is(err, clusterdir.ErrFenced) && c.dir.CheckNoSuccessor(c.epoch) == nil {
		return nil
	}
	return err
}

// Check fails once this process has lost the claim.
func (c *Claim) Check() error {
	if c.private {
		return nil
	}
	return c.dir.CheckClaim()
}
