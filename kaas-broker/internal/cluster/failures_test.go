package cluster_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func (s *scene) listedBrokers(node int, software, version string) int {
	client := s.client(kgo.SeedBrokers(s.Bootstrap()[node-1]), kgo.SoftwareNameAndVersion(software, version))
	defer client.Close()
	metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(s.within(time.Second), client.SeedBrokers()[0])
	must.Succeed(s.t, err)
	return len(metadata.Brokers)
}

func TestLibrdkafkaKeepsACrashedBrokerBriefly(t *testing.T) {
	for name, test := range map[string]struct {
		end  func(s *scene, node int)
		want int
	}{
		"killed":  {func(s *scene, node int) { s.Process(node).Kill() }, 3},
		"frozen":  {func(s *scene, node int) { s.Inject(s.Process(node).Freeze) }, 2},
		"stopped": {func(s *scene, node int) { must.Succeed(s.t, s.Process(node).Stop()) }, 2},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, testcluster.Options{Brokers: 3}, func(s *scene) {
				victim := s.Controller()%3 + 1
				asked := victim%3 + 1
				test.end(s, victim)
				for ctx := s.within(time.Minute); s.assignment().Brokers[victim-1].State != assignment.Fenced; time.Sleep(50 * time.Millisecond) {
					must.Succeed(s.t, ctx.Err())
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

func TestHeldMetadataIsAnsweredOnceTheFailureEnds(t *testing.T) {
	const wellBeforeTheLimit = 3 * time.Second // a hold ends after 4 s in any case
	for name, test := range map[string]struct {
		end   func(s *scene, node int, ask func() []int32)
		leads bool
	}{
		"its partitions are reassigned": {func(s *scene, node int, _ func() []int32) { s.Process(node).Kill() }, false},
		"it answers a later ping":       {func(_ *scene, _ int, ask func() []int32) { ask() }, true},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, testcluster.Options{Brokers: 3}, func(s *scene) {
				victim := s.others[0]
				ask := func() (leaders []int32) {
					client := s.client()
					defer client.Close()
					request := kmsg.NewPtrMetadataRequest()
					request.Topics = []kmsg.MetadataRequestTopic{{Topic: new("orders")}}
					response, err := request.RequestWith(s.t.Context(), client.SeedBrokers()[0])
					if err != nil {
						s.t.Error(err)
						return nil
					}
					for _, partition := range response.Topics[0].Partitions {
						leaders = append(leaders, partition.Leader)
					}
					return leaders
				}
				mend := s.Inject(s.CutLinks(func(from, to testcluster.Host) bool { return from.Node == s.seed && to.Node == victim }))
				time.AfterFunc(time.Second, func() {
					mend()
					test.end(s, victim, ask)
				})
				began := time.Now()
				leaders := ask()
				took := time.Since(began)
				if took < time.Second || took > wellBeforeTheLimit || slices.Contains(leaders, int32(victim)) != test.leads {
					s.t.Errorf("%v after the failure of broker %d, the leaders are %v", took, victim, leaders)
				}
				time.Sleep(time.Second)
			})
		})
	}
}
