package statuspage

import (
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/mirror/mirrorapi"
)

func TestMirroredTopicsComeFromTheController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(2)
		c.brokers[0].part.MirrorTopics = mirrorTopics([]mirrorapi.Status{{Name: "old", SourceError: "refused", Topics: []mirrorapi.Topic{
			{Name: "audit", State: mirrorapi.Promoted},
			{Name: "orders", State: mirrorapi.Copying, Progress: mirrorapi.Progress{LagRecords: 12, LagSeconds: 90}},
			{Name: "visits", State: mirrorapi.Failed, Note: "two\nlines"},
		}}})
		c.start(t)
		equal(t, "mirrored topics", get[overview](t, c.brokers[1], "overview").MirrorTopics, 3)
		equal(t, "rows", get[tablePage[MirrorTopic]](t, c.brokers[1], "mirrors?sort=-state").Rows, []MirrorTopic{
			{"old", "visits", mirrorapi.Failed, 0, 0, `two\nlines`},
			{"old", "orders", mirrorapi.Copying, 12, 90, "the source cannot be read; see kaas mirror describe"},
			{"old", "audit", mirrorapi.Promoted, -1, -1, ""},
		})
	})
}
