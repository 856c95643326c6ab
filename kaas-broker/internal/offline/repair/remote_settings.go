package repair

import (
	"cmp"
	"maps"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

const retentionMs, retentionBytes = "retention.ms", "retention.bytes"

// repairTiering corrects a row that is older than its partitions' remote segments. Its settings
// could have them deleted.
func (r *repair) repairTiering(t *topic) {
	for index := range t.row.Partitions {
		if d, _ := newest(t.dirs[int32(index)]); d.tiered && !topicconfig.Tiered(t.row.Config) {
			r.protectRemoteRecords(t)
		}
	}
}

// reviseSettings protects every topic that has records in the store. Its retention may have been
// extended after both the snapshot and the last upload.
func (r *repair) reviseSettings(t *topic) {
	for index := range t.stored {
		if plan := r.plan(t, index); topicconfig.Tiered(t.row.Config) || plan != nil && plan.RemoteEnd > 0 {
			r.protectRemoteRecords(t)
			return
		}
	}
}

// protectRemoteRecords enables tiering and suspends retention. An outdated setting, or a broker
// default that was lost with the volume, would otherwise delete records at the next start.
func (r *repair) protectRemoteRecords(t *topic) {
	old, next := t.row.Config, make(map[string]string)
	maps.Copy(next, old)
	if !topicconfig.Tiered(old) {
		next[topicconfig.RemoteStorageEnable], next["cleanup.policy"] = "true", "delete"
		r.reportf("topic %s: has remote segments, and gets remote.storage.enable=true and cleanup.policy=delete", t.row.Name)
	}
	if old[retentionMs] != "-1" || old[retentionBytes] != "-1" {
		next[retentionMs], next[retentionBytes] = "-1", "-1"
		r.reportf("topic %s: retention is OFF until you set it again, because it may be outdated; retention.ms was %s, and retention.bytes %s",
			t.row.Name, cmp.Or(old[retentionMs], "the default"), cmp.Or(old[retentionBytes], "the default"))
	}
	// Also if it was off already: an interrupted repair may have done that.
	r.advisef("topic %[1]s: has unlimited retention; when the brokers run, limit it with "+
		"kaas topics alter %[1]s --config retention.ms=MS --config retention.bytes=BYTES", t.row.Name)
	t.row.Config = next
}
