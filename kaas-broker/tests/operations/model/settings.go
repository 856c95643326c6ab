package model

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	cleanupPaused   = "kaas.cleanup.paused"
	tiered          = "remote.storage.enable"
	deleteOnDisable = "remote.log.delete.on.disable"
	defaultVolume   = "default"
)

// defaults are those of the scripts' brokers, which keep records for ever.
var defaults = map[string]string{
	"cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1", "local.retention.ms": "-2", "local.retention.bytes": "-2",
	"delete.retention.ms": "86400000", "min.compaction.lag.ms": "0", "segment.bytes": "1073741824",
}

func (t *Topic) setting(key string) string { return cmp.Or(t.Config[key], defaults[key]) }

func (t *Topic) is(key string) bool { return t.Config[key] == "true" }

func (t *Topic) duration(key string) time.Duration {
	return time.Duration(number(t.setting(key))) * time.Millisecond
}

// isMirrored reports whether a mirror copies a topic setting. The others describe this cluster.
func isMirrored(key string) bool {
	group, _, _ := strings.Cut(key, ".")
	return key != "min.insync.replicas" && !slices.Contains([]string{"flush", "kaas", "leader", "follower", "unclean", "remote", "local"}, group)
}

func (s *step) validate(t *Topic) error {
	exceeds := func(key string) bool {
		total := number(t.setting(key))
		return total >= 0 && number(t.setting("local."+key)) > total
	}
	differs := func(key string) bool {
		return t.setting("local."+key) != "-2" && t.setting("local."+key) != t.setting(key)
	}
	err := refuseIf(len(s.volumesFor(t)) == 0, "no volume fits")
	if err != nil || !t.is(tiered) {
		return err
	}
	s.everTiered = true
	return cmp.Or(
		refuseIf(!s.Remote, "tiered storage is not available"),
		refuseIf(strings.Contains(t.setting("cleanup.policy"), "compact"), "a compacted topic cannot be tiered"),
		refuseIf(exceeds("retention.ms") || exceeds("retention.bytes"), "local retention exceeds retention"),
		refuseIf(t.is("remote.log.copy.disable") && (differs("retention.ms") || differs("retention.bytes")), "local retention needs uploads"),
	)
}

// volumesFor returns the volumes that may get a new partition of a topic.
func (c *Cluster) volumesFor(t *Topic) []string {
	named := t.Config["kaas.volumes"]
	return slices.DeleteFunc(slices.Clone(c.Volumes), func(name string) bool { return named != "" && named != name })
}

// edited returns a copy of some settings, with pairs of the form KEY=VALUE and without some keys.
func edited(settings map[string]string, pairs, removed []string) map[string]string {
	next := map[string]string{}
	maps.Copy(next, settings)
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		next[key] = value
	}
	for _, key := range removed {
		delete(next, key)
	}
	return next
}

func (s *step) reconfigure(t *Topic, config map[string]string) error {
	before := *t
	t.Config = config
	if t.follows {
		for _, key := range slices.Concat(sorted(config), sorted(before.Config)) {
			if config[key] != before.Config[key] && isMirrored(key) {
				return t.checkWritable()
			}
		}
	}
	if err := s.validate(t); err != nil || !before.is(tiered) || t.is(tiered) {
		return err
	}
	s.untiered[t.Serial] = s.began
	for _, p := range t.Partitions { // more records may have left the volume since the last check
		for _, r := range p.records {
			r.optional, p.trimmed = r.optional || p.evicted, p.trimmed || p.evicted
		}
	}
	return refuseIf(!t.is(deleteOnDisable), "tiering cannot be disabled without deleting remote records")
}

// configure is kaas config set and unset.
func (s *step) configure(pairs, removed []string) error {
	owner := "broker"
	switch {
	case s.Has("topic"):
		t, err := s.topic(s.Value("topic"))
		if err != nil {
			return err
		}
		return s.reconfigure(t, edited(t.Config, pairs, removed))
	case s.Has("group"):
		owner = "group " + s.Value("group")
		if err := cmp.Or(
			noEffectIf(len(pairs) == 0 && len(s.Settings[owner]) == 0),
			refuseIf(len(s.Value("group")) > 512, "the id is too long for a group with settings"),
			refuseIf(strings.HasPrefix(edited(nil, pairs, nil)["errors.deadletterqueue.topic.name"], "__"), "the name of the dead-letter topic is reserved"),
		); err != nil {
			return err
		}
	}
	s.Settings[owner] = edited(s.Settings[owner], pairs, removed)
	return nil
}
