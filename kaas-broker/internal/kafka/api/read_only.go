package api

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// readOnly refuses a write to a mirror topic. During a promotion it uses a code that the request's
// clients retry.
func readOnly(topic *catalog.Topic, retriable *kerr.Error) error {
	if topic.Mirror.State != assignment.Following {
		return refuse(retriable, "Topic %s is being promoted, and accepts writes afterwards.", topic.Name)
	}
	return refuse(kerr.PolicyViolation, "Topic %[1]s is a read-only mirror. Write to its source, or run: kaas mirror promote %[2]s %[1]s",
		topic.Name, topic.Mirror.Name)
}

// refuseFollowing refuses a batch for a partition that follows a source.
func (p *pendingAppend) refuseFollowing() {
	p.err = readOnly(p.topic, kerr.NotEnoughReplicas)
}
