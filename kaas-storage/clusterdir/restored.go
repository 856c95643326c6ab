package clusterdir

import (
	"context"
	"fmt"
	"time"
)

// CheckIdle watches the directory for a few seconds. The error wraps ErrInUse if a broker of a
// cluster runs on it. A single broker goes unnoticed; Claim ends it.
//
// Deprecated: it keeps no broker from starting afterwards. The offline functions of kaas-broker lock the
// directory instead.
func (d *Dir) CheckIdle(ctx context.Context) error {
	return unchangedDuring(d.root, func() error { return awaitQuietPeriod(ctx) })
}

// SkipProducerIDs makes sure that a restored directory gives no producer id that was given after
// its snapshot. Partitions would take the new producer's batches for retries, and drop them. It also
// avoids the ids of a mirrored cluster. Running brokers keep the blocks that they have.
//
// The next block is at least the number of milliseconds since 1970, so that two restores of one
// backup get different ids too.
//
// A repeated call is harmless, and only skips more ids.
func (d *Dir) SkipProducerIDs(now time.Time) error {
	highest, err := d.producers.highest()
	if err == nil {
		err = d.producers.raise(min(aboveAll(highest, now), maxBlock))
	}
	if err != nil {
		return fmt.Errorf("skip producer ids: %w", err)
	}
	d.tidy(d.producers, 0)
	return nil
}
