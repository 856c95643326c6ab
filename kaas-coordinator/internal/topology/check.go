package topology

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

const (
	maxBytes = 4 << 20
	// elementBytes is charged for each string, list and index, so that empty ones count too.
	elementBytes     = 32
	maxTopicName     = 249
	maxSubtopologyID = 255
)

// CheckNames refuses an oversized topology, Kafka's internal topics and invalid topic names.
func CheckNames(t *streams.Topology) error {
	if err := checkSize(t); err != nil {
		return err
	}
	if names := selectTopics(t, isKafkaInternal); names != nil {
		return invalidf("Use of Kafka internal topics %s in a Kafka Streams topology is prohibited.", strings.Join(names, ","))
	}
	if names := selectTopics(t, isInvalidName); names != nil {
		return invalidf("Topic names %s are not valid topic names.", strings.Join(names, ","))
	}
	return nil
}

// selectTopics returns the distinct names that match, in the order of the request.
func selectTopics(t *streams.Topology, matches func(string) bool) (names []string) {
	seen := map[string]bool{}
	for _, s := range t.Subtopologies {
		for _, name := range slices.Concat(s.SourceTopics, s.RepartitionSinks, namesOf(s.RepartitionSources), namesOf(s.Changelogs)) {
			if matches(name) && !seen[name] {
				names, seen[name] = append(names, name), true
			}
		}
	}
	return names
}

func namesOf(topics []streams.InternalTopic) []string {
	names := make([]string, len(topics))
	for i, topic := range topics {
		names[i] = topic.Name
	}
	return names
}

func isKafkaInternal(name string) bool {
	return name == "__consumer_offsets" || name == "__transaction_state" || name == "__share_group_state"
}

func isInvalidName(name string) bool {
	return name == "" || name == "." || name == ".." || len(name) > maxTopicName || strings.ContainsFunc(name, func(c rune) bool {
		return !('a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '.' || c == '_' || c == '-')
	})
}

func checkSize(t *streams.Topology) error {
	size := 0
	add := func(texts ...string) {
		for _, text := range texts {
			size += elementBytes + len(text)
		}
	}
	for _, s := range t.Subtopologies {
		add(s.ID)
		add(s.SourceTopics...)
		add(s.RepartitionSinks...)
		for _, topics := range [][]streams.InternalTopic{s.RepartitionSources, s.Changelogs} {
			for _, topic := range topics {
				add(topic.Name)
				for _, config := range topic.Configs {
					add(config.Key, config.Value)
				}
			}
		}
		for _, group := range s.CopartitionGroups {
			size += elementBytes * (1 + len(group.SourceTopics) + len(group.RepartitionSources))
		}
	}
	if size > maxBytes {
		return invalidf("The topology is larger than the limit of %d bytes.", maxBytes)
	}
	return nil
}

// Check refuses an oversized or malformed topology. It leaves topic names to CheckNames, and the
// flow between subtopologies to Resolve.
func Check(t *streams.Topology) error {
	if err := checkSize(t); err != nil {
		return err
	}
	if t.Epoch < 0 {
		return invalidf("Topology epoch must be non-negative.")
	}
	ids, repartitioned := map[string]bool{}, map[string]bool{}
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		if err := checkSubtopology(s); err != nil {
			return err
		}
		if ids[s.ID] {
			return invalidf("Subtopology %s is defined more than once.", s.ID)
		}
		ids[s.ID] = true
		for _, topic := range s.RepartitionSources {
			repartitioned[topic.Name] = true
		}
	}
	for _, s := range t.Subtopologies {
		for _, topic := range s.Changelogs {
			if topic.Partitions != 0 {
				return invalidf("Changelog topic %s must have an undefined partition count, but it is set to %d.", topic.Name, topic.Partitions)
			}
			if repartitioned[topic.Name] {
				return invalidf("Topic %s is both a changelog and a repartition topic.", topic.Name)
			}
		}
	}
	return nil
}

func checkSubtopology(s *streams.Subtopology) error {
	if len(s.ID) > maxSubtopologyID || !utf8.ValidString(s.ID) {
		return invalidf("A subtopology ID must be UTF-8 of at most %d bytes.", maxSubtopologyID)
	}
	for _, group := range s.CopartitionGroups {
		if outOfRange(group.SourceTopics, len(s.SourceTopics)) || outOfRange(group.RepartitionSources, len(s.RepartitionSources)) {
			return invalidf("A copartition group of subtopology %s has a topic index out of range.", s.ID)
		}
	}
	for _, topic := range s.RepartitionSources {
		if topic.Partitions < 0 {
			return invalidf("Repartition topic %s has a negative partition count.", topic.Name)
		}
	}
	seen := map[string]bool{}
	for _, topic := range slices.Concat(s.RepartitionSources, s.Changelogs) {
		if seen[topic.Name] {
			return invalidf("Subtopology %s defines topic %s more than once.", s.ID, topic.Name)
		}
		seen[topic.Name] = true
		if err := checkConfigs(topic); err != nil {
			return err
		}
	}
	return nil
}

func outOfRange(indexes []int16, length int) bool {
	return slices.ContainsFunc(indexes, func(i int16) bool { return i < 0 || int(i) >= length })
}

func checkConfigs(topic streams.InternalTopic) error {
	seen := map[string]bool{}
	for _, config := range topic.Configs {
		// The stored JSON would replace invalid bytes, and then differ from the members' topology.
		if !utf8.ValidString(config.Key) || !utf8.ValidString(config.Value) {
			return invalidf("A setting of topic %s is not UTF-8.", topic.Name)
		}
		if seen[config.Key] {
			return invalidf("Topic %s sets %s more than once.", topic.Name, config.Key)
		}
		seen[config.Key] = true
	}
	return nil
}
