package repair

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// downtime is how long no broker has served the volumes. The zero value pauses no topic.
type downtime struct {
	length time.Duration
	// defaults are the brokers' settings, with the dynamic ones.
	defaults config.Values
}

// measureDowntime goes by modification times. A running broker rewrites its probe, and one that stops
// hands the coordinator partitions over. A repair does that too, but only after it has stored its
// pauses, so one that is refused or interrupted hides no downtime.
func (r *repair) measureDowntime(s *stores.Stores, static config.Values) error {
	var served time.Time
	note := func(dir vfs.Dir, prefix string) error {
		entries, err := dir.List()
		for _, entry := range entries {
			if entry.IsDir || !strings.HasPrefix(entry.Name, prefix) {
				continue
			}
			if file, err := dir.Stat(entry.Name); err == nil && file.ModTime.After(served) {
				served = file.ModTime
			}
		}
		return errors.Join(err, dir.Close())
	}
	dir, err := r.Volumes[assignment.DefaultVolume].OpenDir(".")
	if err == nil {
		err = note(dir, dirlock.ProbePrefix)
	}
	if err == nil {
		if dir, err = snapshots.OpenPath(s.Cluster.Root(), stores.SlotPath(0)); err == nil {
			err = note(dir, "")
		}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("find when the brokers have stopped: %w", err)
	}
	if !served.IsZero() {
		r.downtime = downtime{s.Slots.Volume.Later(time.Now()).Sub(served), static.Under(nil, r.before.defaults)}
	}
	return nil
}

// reviewDowntime pauses the cleanup of a topic if a tenth of its retention has passed without brokers.
func (r *repair) reviewDowntime(t *topic) {
	if r.downtime.length == 0 || t.row.State != assignment.Live || t.row.Mirror.Follows() {
		return
	}
	e, _ := topicconfig.Resolve(r.downtime.defaults, t.row.Config) // the takeover reports invalid values
	if e.NeedsPauseAfter(r.downtime.length) {
		t.pause()
		r.advisef("topic %s: retention and compaction are OFF, because its records have aged by %v without brokers, and its retention is %v; "+
			"read the records that you need, and confirm with: %s",
			t.row.Name, r.downtime.length.Round(time.Second), e.RetentionAge, topicconfig.ResumeCommand(t.row.Name))
	}
}
