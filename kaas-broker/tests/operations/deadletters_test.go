package operations

import "github.com/twmb/franz-go/pkg/kgo"

const deadLetterTopic, copyRecords = "errors.deadletterqueue.topic.name", "errors.deadletterqueue.copy.record.enable"

var deadLetterSteps = []step{
	{"share-groups", 3, "kaas config set --group --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas config set --group=%s %s=%s %s=true", g.shareGroup(), deadLetterTopic, g.topic(), copyRecords)
	}},
	{"share-groups", 3, "kaas topics alter --config --dry-run", repeatable, func(g *generator) string {
		topic := g.here().Settings["group "+g.shareGroup()][deadLetterTopic]
		if topic == "" {
			topic = g.topic()
		}
		return line("admin: kaas topics alter %s --config=errors.deadletterqueue.group.enable=true", topic)
	}},
	{"share-groups", 6, "reject", once, func(g *generator) string { return line("admin: reject %s %s", g.shareGroup(), g.partition()) }},
}

func (r *request) reject() (string, error) { return r.decide(1, kgo.AckReject) }
