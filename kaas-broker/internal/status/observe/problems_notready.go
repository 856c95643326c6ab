package observe

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// notReadyGrace is longer than the creation of a streams group's internal topics.
const notReadyGrace = time.Minute

// notReadyProblems names no topics, because a reader may lack Describe on some of them.
func notReadyProblems(groups []streams.NotReadyGroup) (f findings) {
	for _, g := range groups {
		if g.For < notReadyGrace {
			continue
		}
		var reason string
		switch g.Status.Code {
		case streams.MissingSourceTopics:
			reason = "source topics are missing"
		case streams.MissingInternalTopics:
			reason = "its internal topics are not created"
		default:
			reason = "the partition counts of its topics do not fit its topology"
		}
		f.addf(declare.StreamsGroupNotReady, `streams group %.255q has had no tasks for over a minute, because %s. Run "kaas groups describe" to see the topics.`, g.ID, reason)
	}
	return f.abridged()
}
