package mirror

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sync"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// brokerTopics matches well-known topics that brokers or their plugins write to.
var brokerTopics = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(__remote_log_metadata|__CruiseControlMetrics|strimzi\.cruisecontrol\.metrics|` +
		`_confluent-(telemetry-)?metrics|confluent-audit-log-events|__amazon_msk_canary.*|_redpanda\.audit_log)$`)
})

func (c *checker) checkTopics() {
	var copies map[string]topicCopy // replaced, never modified
	c.observe(func(o *observations) { copies = o.copies })
	for _, t := range c.described.Topics {
		switch stopped := t.State == adminapi.StateBlocked || t.State == adminapi.StateFailed || t.State == adminapi.StateStalled; {
		case stopped:
			cause, advice := c.splitNote(t.Note)
			c.fail(adminapi.TopicsStopped, fmt.Sprintf("topics are %s: %s", t.State, cause), advice, t.Name)
		case t.State == adminapi.StatePromoted:
		case copies[t.Name].err != nil:
			cause, advice := c.splitNote(copies[t.Name].err.Error())
			c.fail(adminapi.TopicsStopped, "topics do not follow the source's settings and partitions: "+cause, advice, t.Name)
		case t.ID == uuid.Nil || t.MissingPartitions > 0:
			c.warn(adminapi.TopicsPending, "the source has new topics or partitions that are not here yet",
				"wait until kaas mirror describe "+c.name+" shows them as mirroring", t.Name)
		case brokerTopics().MatchString(t.Name):
			c.warn(adminapi.TopicsOfBrokers, "the source's brokers keep writing to topics, which holds up a promotion",
				"leave them out with kaas mirror promote "+c.name+" --all --exclude-topics", t.Name)
		}
		c.checkRecords(&t)
		for _, setting := range t.SkippedSettings {
			c.warn(adminapi.SettingNotCopied, "the topic setting "+setting+" is not copied", "if kaas has it and you need it, use kaas config set -t", t.Name)
		}
	}
	for _, row := range c.rows() {
		settings := row.WithInherited(nil)
		for _, key := range slices.Sorted(maps.Keys(settings)) {
			c.compareDefault(key, settings[key], row.Name)
		}
	}
}

func (c *checker) checkRecords(t *adminapi.MirrorTopic) {
	if t.NoSourceID {
		c.warn(adminapi.NoTopicIDs, "the source reports no topic ids, so the copy of a topic that is recreated there can mix old and new records",
			"run kaas mirror resync "+c.name+" for each topic that was recreated since its copy began", t.Name)
	}
	if t.RecordsMissed > 0 {
		c.warn(adminapi.RecordsMissed, "the source has deleted records before they were copied",
			"kaas mirror describe "+c.name+" counts them; raise the retention there, or the mirror's rate limit", t.Name)
	}
	if t.RecordsLeftBehind > 0 {
		c.fail(adminapi.RecordsLeftBehind, "the source has records that promoted topics lack",
			"move any producer that still writes there, and copy the records if you need them, unless kaas mirror push wrote them", t.Name)
	}
}

// checkSelectedTopics lists the source's topics that the mirror leaves out.
func (c *checker) checkSelectedTopics() {
	d := c.definition()
	known, included := setOf(namesOf(c.rows()), d.Promoted), matcher(d.Topics)
	for _, name := range slices.Sorted(maps.Keys(c.listing.topics)) {
		switch t := c.listing.topics[name]; {
		case t.internal || has(known, name):
		case d.Final:
			c.warn(adminapi.TopicsNotSelected, "topics were not copied before the promotion of all topics", "if you need them, create another mirror", name)
		case t.selected:
		case !included(name):
			c.warn(adminapi.TopicsNotSelected, "topics that do not match --topics are not copied",
				"to include them, change the pattern with kaas mirror alter "+c.name+" --topics", name)
		case d.ExcludeTopics == adminapi.DefaultExcludeTopics:
			c.warn(adminapi.TopicsNotSelected, "topics that begin with __ are not copied by default",
				"to include them, run kaas mirror alter "+c.name+" --exclude-topics ''", name)
		default:
			c.warn(adminapi.TopicsNotSelected, "topics that match --exclude-topics are not copied",
				"to include them, change the pattern with kaas mirror alter "+c.name+" --exclude-topics", name)
		}
	}
}
