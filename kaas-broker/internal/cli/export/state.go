package export

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// The parts of a cluster, which need different ACLs.
const (
	Topics = "topics"
	// Users includes all ACLs and quotas.
	Users = "users"
	// Settings are the dynamic ones of brokers, groups and client metrics.
	Settings = "settings"
)

// Parts lists all parts.
func Parts() []string { return []string{Topics, Users, Settings} }

// State is what a cluster has, in a stable order.
type State struct {
	parts   []string
	objects manifest.Objects
	// secrets are the keys that are set, and whose values the brokers do not reveal.
	secrets map[manifest.Subject][]string
	// Omitted names the ACLs, quotas and topic settings that no manifest can hold.
	Omitted []string
}

// PartError says that a part of the cluster cannot be read whole.
type PartError struct {
	Part string
	Err  error
}

func (e *PartError) Error() string { return "read the " + e.Part + ": " + e.Err.Error() }

func (e *PartError) Unwrap() error { return e.Err }

// Read returns these parts of a cluster. The error is a *PartError.
func Read(ctx context.Context, cluster *admin.Client, parts []string) (*State, error) {
	s := &State{parts: parts, secrets: map[manifest.Subject][]string{}}
	readers := map[string]func(context.Context, *admin.Client) error{Topics: s.readTopics, Users: s.readUsers, Settings: s.readSettings}
	for _, part := range Parts() {
		if !slices.Contains(parts, part) {
			continue
		}
		if err := readers[part](ctx, cluster); err != nil {
			return nil, &PartError{part, err}
		}
	}
	slices.SortFunc(s.objects.Settings, func(a, b manifest.Settings) int { return a.Subject.Compare(b.Subject) })
	return s, nil
}

// OfTopics returns the state of topics that have no Error.
func OfTopics(topics []admin.Topic) *State {
	s := &State{parts: []string{Topics}}
	s.addTopics(topics)
	return s
}

func (s *State) readTopics(ctx context.Context, cluster *admin.Client) error {
	topics, err := cluster.DescribeSettings(ctx, nil)
	if err != nil {
		return err
	}
	for _, t := range topics {
		if t.Error != "" {
			return fmt.Errorf("%s: %s", t.Name, t.Error)
		}
	}
	s.addTopics(topics)
	return nil
}

func (s *State) addTopics(topics []admin.Topic) {
	for _, t := range topics {
		declared := manifest.Topic{Name: t.Name, Partitions: int32(len(t.Partitions)), Config: map[string]string{}}
		if len(t.Partitions) > 0 && len(t.Partitions[0].Replicas) > 1 {
			declared.Replicas = int16(len(t.Partitions[0].Replicas))
		}
		for _, key := range slices.Sorted(maps.Keys(t.Config)) {
			if t.Config[key] == admin.Hidden { // Kafka hides the value of a key that it does not know
				s.Omitted = append(s.Omitted, fmt.Sprintf("%s of topic %s is left out: the broker hides its value", key, t.Name))
			} else {
				declared.Config[key] = t.Config[key]
			}
		}
		s.objects.Topics = append(s.objects.Topics, declared)
	}
}

func (s *State) readSettings(ctx context.Context, cluster *admin.Client) error {
	subjects, err := cluster.ConfigSubjects(ctx)
	if err != nil {
		return err
	}
	described := cluster.DescribeOverrides(ctx, subjects)
	for _, subject := range subjects {
		overrides := described[subject]
		if overrides.Err != nil {
			return fmt.Errorf("%s: %w", subject, overrides.Err)
		}
		s.secrets[subject] = overrides.Secrets
		if len(overrides.Values) > 0 {
			s.objects.Settings = append(s.objects.Settings, manifest.Settings{Subject: subject, Values: overrides.Values})
		}
	}
	return nil
}

// YAML returns the manifests as one file. The warnings name all that it lacks, except for passwords.
func (s *State) YAML() (text string, warnings []string, _ error) {
	objects := s.objects
	objects.Topics = slices.Clone(objects.Topics)
	for i, t := range objects.Topics {
		// In a manifest, the key would turn retention off again after an operator has turned it on.
		objects.Topics[i].Config = maps.Clone(t.Config)
		delete(objects.Topics[i].Config, topicconfig.CleanupPaused)
		if topicconfig.IsCleanupPaused(t.Config) {
			warnings = append(warnings, "the manifest of "+t.Name+" leaves out "+topicconfig.CleanupPaused+", which kaas apply keeps")
		}
	}
	for _, subject := range slices.SortedFunc(maps.Keys(s.secrets), manifest.Subject.Compare) {
		for _, key := range s.secrets[subject] {
			warnings = append(warnings, fmt.Sprintf("the manifests leave out the secret %s of %s, which kaas apply keeps", key, subject))
		}
	}
	text, tooLarge, err := objects.YAML()
	return text, slices.Concat(warnings, s.Omitted, tooLarge), err
}
