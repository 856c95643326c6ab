package model

import (
	"maps"
	"regexp"
)

// Response returns every field of the brokers' answers about one thing, by its path. The model does
// not interpret them, so it also notices the loss of a field that it has never heard of.
type Response func() map[string]string

var (
	// allowedDifferences are the only fields in which a copy may differ from its source.
	allowedDifferences = regexp.MustCompile(`^(` +
		`Metadata\.(Topic|TopicID)|DescribeConfigs\.ResourceName|` + // its identity
		`Metadata\.Partitions\.\d+\.(Leader|LeaderEpoch|(Replicas|ISR)\.\d+)|` + // its brokers, but not their number
		`DescribeConfigs\.Configs\.kaas\.cleanup\.paused\..*|` +
		`DescribeShareGroupOffsets\.(Lag|LeaderEpoch)` + // these describe the partition's present state
		`)$`)
	// mirrorDifferences are numbers that each cluster assigns for itself.
	mirrorDifferences = regexp.MustCompile(`\.(LeaderEpoch|ProducerID)$`)
)

func (r Response) without(paths *regexp.Regexp) Response {
	if r == nil {
		return nil
	}
	return func() map[string]string {
		fields := maps.Clone(r())
		maps.DeleteFunc(fields, func(path, _ string) bool { return paths.MatchString(path) })
		return fields
	}
}

// compare accepts anything for a thing that is seen for the first time.
func (c *checker) compare(subject string, original, seen Response) {
	if original == nil {
		return
	}
	fields := seen()
	for path, want := range original() {
		if got := fields[path]; got != want && !allowedDifferences.MatchString(path) {
			c.reportf(RuleResponse, subject, "%s is %q, and was %q", path, got, want)
		}
	}
}
