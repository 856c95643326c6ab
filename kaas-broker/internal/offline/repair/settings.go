package repair

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

// storedSettings returns the readable copies of a topic's settings. It skips the volumes that the
// topic has left, because the controller no longer updates those.
func (r *repair) storedSettings(t *topic) (copies []map[string]string, _ error) {
	used := make(map[string]bool)
	for _, dirs := range t.dirs {
		if d, found := newest(dirs); found {
			used[d.location.Volume] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(used)) {
		config, err := topicdir.ReadConfig(r.Volumes[name], t.onDisk())
		if err == nil {
			copies = append(copies, config)
		} else if !errors.Is(err, fs.ErrNotExist) && !isDamage(err) {
			return nil, err
		}
	}
	return copies, nil
}

// storeSettings writes a topic's settings beside its data, where a later rebuild needs them. A
// restored volume has none, and the controller writes them only in the background.
//
// The file appears by a rename. The lock excludes other writers, and the next controller corrects a
// late write of a frozen one.
func (r *repair) storeSettings(t *topic) {
	written := make(map[string]bool)
	for _, p := range t.row.Partitions {
		name := p.Location().Volume
		if written[name] || t.row.State != assignment.Live {
			continue
		}
		written[name] = true
		stored, err := topicdir.ReadConfig(r.Volumes[name], t.onDisk())
		if err == nil && maps.Equal(stored, t.row.Config) {
			continue
		}
		if err := topicdir.WriteConfig(r.Volumes[name], t.onDisk(), t.row.Config); err != nil {
			r.reportf("volume %s: %v; the active controller will try again", name, err)
		}
	}
}

// reviewSettings pauses the cleanup of a topic whose settings may be outdated. If the assignment is
// the older side, the topic first gets the settings from its directory.
func (r *repair) reviewSettings(t *topic, listed bool) error {
	copies, err := r.storedSettings(t)
	if err != nil {
		return err
	}
	untrusted := !listed || r.before.outdated && r.Assignments == nil
	if untrusted && len(copies) > 0 && !topicconfig.IsCleanupPaused(t.row.Config) {
		t.row.Config = copies[0]
	} else if !listed {
		r.reportLossf("topic %s: its .config.json is missing or damaged, so its settings are unknown", t.row.Name)
	}
	contradicted := slices.ContainsFunc(copies, func(other map[string]string) bool { return mayDeleteMore(t.row.Config, other) })
	mayDelete := !topicconfig.IsCleanupPaused(t.row.Config) || t.row.PausedBeforeDeletion
	if untrusted || (contradicted || r.before.oldDefaults) && mayDelete {
		r.pauseCleanup(t)
	}
	return nil
}

// mayDeleteMore compares the texts, because the brokers' defaults need not be those of this command.
func mayDeleteMore(config, other map[string]string) bool {
	differs := func(key string) bool { return config[key] != other[key] && config[key] != "-1" }
	keepsAll := config["cleanup.policy"] == "delete" && config["retention.ms"] == "-1" && config["retention.bytes"] == "-1"
	return !keepsAll && slices.ContainsFunc(
		[]string{"cleanup.policy", "retention.ms", "retention.bytes", "min.compaction.lag.ms", "delete.retention.ms"}, differs)
}

// pauseCleanup turns retention and compaction off until the operator confirms the settings.
func (r *repair) pauseCleanup(t *topic) {
	var settings []string
	for _, key := range slices.Sorted(maps.Keys(t.row.Config)) {
		if key != topicconfig.CleanupPaused {
			settings = append(settings, key+"="+t.row.Config[key])
		}
	}
	t.pause()
	if t.row.State == assignment.SoftDeleted {
		r.advisef("topic %s: with id %s is soft-deleted, and does not expire; to use or delete it, first run kaas topics restore --id %[2]s -- %[1]s "+
			"while no other topic has its name", t.row.Name, t.row.ID)
		return
	}
	r.advisef("topic %s: retention and compaction are OFF, because its settings may be outdated (%s); correct them, and confirm with: %s",
		t.row.Name, cmp.Or(strings.Join(settings, ", "), "all defaults"), topicconfig.ResumeCommand(t.row.Name))
}

func (t *topic) pause() {
	t.row.Config = topicconfig.WithCleanupPaused(t.row.Config)
	t.row.PausedBeforeDeletion = false
}
