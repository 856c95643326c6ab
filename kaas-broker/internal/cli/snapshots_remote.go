package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
)

// noticeRemoteTopics says which topics a snapshot cannot restore without the remote store.
func (p *Process) noticeRemoteTopics(cmd *cobra.Command, topics []string, delayMs int64) {
	const named = 20
	if len(topics) == 0 {
		return
	}
	names := strings.Join(topics[:min(len(topics), named)], ", ")
	if len(topics) > named {
		names += fmt.Sprintf(" and %d more", len(topics)-named)
	}
	notice := p.notice(cmd)
	notice("these topics have records that are only in remote storage, and not in the snapshot: " + names)
	if delayMs > 0 {
		notice(fmt.Sprintf("remote storage keeps deleted records for %v", time.Duration(delayMs)*time.Millisecond))
	} else {
		notice("warning: the snapshot was made without kaas.remote.delete.delay.ms, so it cannot bring those records back " +
			"once they expire or are deleted; set that delay above the age of your oldest backup")
	}
}

// remoteTopics reads the manifests, because the inventories of earlier releases name no topics.
func remoteTopics(s *snapshots.Snapshot) (topics []string, _ error) {
	for _, p := range s.Partitions {
		if p.IsCoordinator() || len(topics) > 0 && topics[len(topics)-1] == p.Topic {
			continue
		}
		dir, err := s.OpenPartition(p)
		if err != nil {
			return nil, err
		}
		var log *logtool.Inspection
		state, err := logtool.ReadRemoteState(dir)
		if state != nil { // Inspect also measures each segment
			log, err = logtool.Inspect(dir)
		}
		if err = errors.Join(err, dir.Close()); err != nil {
			return nil, err
		}
		if state != nil && state.LocalStart > log.LogStart {
			topics = append(topics, p.Topic)
		}
	}
	slices.Sort(topics)
	return topics, nil
}
