package apply_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster/clustertest"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func TestChangesAreValidatedTogether(t *testing.T) {
	o := testcluster.Options{Brokers: 2, Adjust: func(_ *testcluster.Process, o *broker.Options) {
		o.TopicLimit = func(name string) declare.TopicLimit {
			if strings.HasPrefix(name, "shop.") {
				return declare.TopicLimit{Prefix: "shop.", MaxPartitions: 10}
			}
			return declare.TopicLimit{}
		}
	}}
	nextRequest := topic("wide", "partitions: 5000")
	for name, c := range map[string]struct{ manifests, refusal string }{
		"a new topic and a grown one": {topic("shop.new", "partitions: 5") + topic("shop.old", "partitions: 6"), "their limit of 10"},
		"new topics in two requests":  {topic("shop.new", "partitions: 5") + nextRequest + topic("shop.next", "partitions: 5"), "their limit of 10"},
		"names that collide":          {topic("shop.new", "") + nextRequest + topic("shop_new", ""), "shop_new and shop.new"},
	} {
		t.Run(name, func(t *testing.T) {
			clustertest.Play(t, o, func(s *clustertest.Site) {
				s.Kaas("topics create shop.old --partitions=1")
				file := filepath.Join(s.T.TempDir(), "topics.yaml")
				must.Succeed(s.T, os.WriteFile(file, []byte(c.manifests), 0o600))
				output, succeeded := s.Try("apply -f " + file)
				if succeeded || !strings.Contains(output, c.refusal) || !strings.Contains(output, "nothing was changed") {
					s.T.Errorf("told:\n%s", output)
				}
				if topics := s.Kaas("topics"); strings.Contains(topics, "shop.new") {
					s.T.Errorf("the topics are:\n%s", topics)
				}
			})
		})
	}
}
