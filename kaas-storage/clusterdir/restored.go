package clusterdir

import (
	"fmt"
	"time"
)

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
