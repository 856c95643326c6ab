package topicrestore

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// checkOrigin refuses an existing topic in which the backup's offsets would mean other records. In a
// restored partition, the backup's leader epoch is over, and ends at the backup's log end offset.
func (r *restore) checkOrigin(ctx context.Context, t *topic) error {
	existing, err := r.client.ExistingTopic(ctx, t.Target)
	switch {
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		return errors.New("there is no such topic; restore it with --groups in place of --groups-only")
	case err != nil:
		return err
	case existing.ID == admin.FormatTopicID(t.row.ID), t.row.Mirror.Follows(): // the same log, or mirrored again
		return nil
	}
	refused := fmt.Errorf("it was not restored from %s in this backup, so the offsets would mean other records; "+
		"name the backup that it came from, or use kaas groups reset-offsets", t.Source)
	if len(existing.Partitions) < len(t.partitions) {
		return refused
	}
	epochs, logEnds := map[int32]int32{}, map[int32]int64{}
	for i, p := range t.partitions {
		log, err := readManifest(r.backup.Index(), p)
		switch now := existing.Partitions[i]; {
		case err != nil:
			return fmt.Errorf("the backup is incomplete or damaged: partition %s: %w", p, err)
		case now.Error != "" || now.StartOffset >= log.Recovery.Offset: // no record of the backup is readable
		case now.LeaderEpoch <= int32(log.Epoch):
			return refused
		default:
			epochs[p.Index], logEnds[p.Index] = int32(log.Epoch), log.Recovery.Offset
		}
	}
	if len(epochs) == 0 {
		return nil
	}
	ends, err := r.client.EpochEnds(ctx, t.Target, epochs)
	if err == nil && !maps.Equal(ends, logEnds) {
		return refused
	}
	return err
}
