package cluster_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func (s *scene) listedBrokers(node int, software, version string) int {
	client := s.client(kgo.SeedBrokers(s.Bootstrap()[node-1]), kgo.SoftwareNameAndVersion(software, version))
	defer client.Close()
	metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(s.within(time.Second), client.SeedBrokers()[0])
	s.must(err)
	return len(metadata.Brokers)
}

func TestLibrdkafkaKeepsACrashedBrokerBriefly(t *testing.T) {
	for name, test := range map[string]struct {
		end  func(s *scene, node int)
		want int
	}{
		"killed":  {func(s *scene, node int) { s.Process(node).Kill() }, 3},
		"frozen":  {func(s *scene, node int) { s.Inject(s.Process(node).Freeze) }, 2},
		"stopped": {func(s *scene, node int) { s.must(s.Process(node).Stop()) }, 2},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, testcluster.Options{Brokers: 3}, func(s *scene) {
				victim := s.Controller()%3 + 1
				asked := victim%3 + 1
				test.end(s, victim)
				for ctx := s.within(time.Minute); s.assignment().Brokers[victim-1].State != assignment.Fenced; time.Sleep(50 * time.Millisecond) {
					s.must(ctx.Err())
				}
				time.Sleep(time.Second)
				got := [4]int{
					s.listedBrokers(asked, "librdkafka", "2.16.1"),
					s.listedBrokers(asked, "librdkafka", "2.3.0"),
					s.listedBrokers(asked, "apache-kafka-java", "4.4.0"),
				}
				time.Sleep(3 * time.Second)
				got[3] = s.listedBrokers(asked, "librdkafka", "2.16.1")
				if want := [4]int{test.want, 2, 2, 2}; got != want {
					s.t.Errorf("brokers for librdkafka, an old one, Java, and librdkafka later: %v, want %v", got, want)
				}
			})
		})
	}
}
