package apply

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// look compares topics with their manifests and changes nothing. What is impossible is among the
// Errors of its row; the error is that of the connection.
func look(ctx context.Context, cluster *admin.Client, topics []manifest.Topic, defaults brokerDefaults) ([]Change, error) {
	states, err := describe(ctx, cluster, topics)
	if err != nil {
		return nil, err
	}
	changes := make([]Change, 0, len(topics))
	for _, t := range topics {
		changes = append(changes, compare(t, states[t.Name]))
	}
	if !slices.ContainsFunc(changes, removesSettings) {
		return changes, nil
	}
	inherited, err := inheritedSettings(ctx, cluster)
	if err != nil {
		return nil, err
	}
	for i, t := range topics {
		if settings := inherited[t.Name]; len(settings) > 0 {
			maps.Copy(settings, t.Config)
			t.Config = settings
			changes[i] = compare(t, states[t.Name])
		}
		if removesSettings(changes[i]) {
			changes[i] = compareKeepingRetention(t, states[t.Name], defaults)
		}
	}
	return changes, nil
}

func removesSettings(c Change) bool {
	return slices.ContainsFunc(c.Config, func(s Setting) bool { return s.To == nil })
}

func removesPause(s Setting) bool {
	return s.To == nil && s.From != nil && topicconfig.IsCleanupPaused(map[string]string{s.Key: *s.From})
}

// inheritedSettings returns what mirrors have copied from the defaults of their sources, by topic.
// A manifest does not remove those. Apache Kafka has none.
func inheritedSettings(ctx context.Context, cluster *admin.Client) (map[string]map[string]string, error) {
	inherited, err := admin.Call(ctx, cluster, adminapi.OpListInheritedSettings, adminapi.None{})
	if err == nil || errors.Is(err, adminapi.ErrNotKaas) {
		return inherited, nil
	}
	return nil, fmt.Errorf("read the settings that mirrors have copied: %w", err)
}

func compare(t manifest.Topic, s *state) Change {
	c := Change{Topic: t.Name, Place: t.Place, Action: None, replicas: t.Replicas}
	if s.err != nil {
		c.Errors = []string{s.err.Error()}
		return c
	}
	c.Config = s.settings(t.Config)
	if i := slices.IndexFunc(c.Config, removesPause); i >= 0 { // retention would delete restored records
		c.Config = slices.Delete(c.Config, i, i+1)
		c.Notes = append(c.Notes, "retention and compaction stay off; turn them on with: "+topicconfig.ResumeCommand(t.Name))
	}
	if !s.exists {
		c.Action, c.Partitions = Create, &Count{To: t.Partitions}
		return c
	}
	switch {
	case t.Partitions != 0 && t.Partitions < s.partitions:
		c.Errors = []string{fmt.Sprintf("the topic has %d partitions and the manifest %d: they can only grow; write partitions: %d or more, or delete the topic first, with its records",
			s.partitions, t.Partitions, s.partitions)}
	case t.Partitions > s.partitions:
		c.Partitions = &Count{From: s.partitions, To: t.Partitions}
	}
	if t.Replicas != 0 && t.Replicas != s.replicas {
		c.Notes = append(c.Notes, fmt.Sprintf("replicas: %d has no effect: the topic has %d, which apply does not change", t.Replicas, s.replicas))
	}
	if c.Partitions != nil || len(c.Config) > 0 {
		c.Action = Alter
	}
	return c
}

// settings are the keys in which the topic differs from what is wanted. Keys that it has and a
// manifest lacks are among them.
func (s *state) settings(wanted map[string]string) []Setting {
	own := map[string]string{}
	for key, entry := range s.config {
		if entry.own {
			own[key] = entry.value
		}
	}
	return admin.CompareValues(own, wanted, func(key string) configdef.Type { return s.config[key].kind })
}
