package simulation

import (
	"fmt"
	"path"
	"strings"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// JournalUse shows whether a run has exercised the journal.
type JournalUse struct {
	TopicWrites int64 // to the journals of the volumes
	SlotWrites  int64 // to the journals of the coordinator's slots
	Replays     int64 // takeovers that recovered records from a journal
}

func (u JournalUse) String() string {
	return fmt.Sprintf("%d journal writes for topics and %d for slots, %d replays", u.TopicWrites, u.SlotWrites, u.Replays)
}

// JournalUse returns the totals of all brokers so far.
func (c *Cluster) JournalUse() JournalUse {
	return JournalUse{c.journal.topicWrites.Load(), c.journal.slotWrites.Load(), c.journal.replays.Load()}
}

type journalCounters struct{ topicWrites, slotWrites, replays atomic.Int64 }

// counter returns the hook that counts the journal writes of a mount.
func (j *journalCounters) counter(m *mount) vfs.Hook {
	return func(op vfs.Op) error {
		written := op.After && op.Err == nil && (op.Kind == vfs.OpWriteAt || op.Kind == vfs.OpWriteVec)
		switch {
		case !written || path.Ext(op.Name) != ".journal":
		case m.Volume == testcluster.ClusterDir || strings.HasPrefix(op.Path, config.ClusterName+"/"):
			j.slotWrites.Add(1)
		default:
			j.topicWrites.Add(1)
		}
		return nil
	}
}

// Run implements zerolog.Hook.
func (j *journalCounters) Run(_ *zerolog.Event, _ zerolog.Level, message string) {
	if message == "recovered records from the journal" {
		j.replays.Add(1)
	}
}
