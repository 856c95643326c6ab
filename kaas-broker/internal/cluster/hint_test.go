package cluster_test

import (
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

func TestBrokerWithAHangingMountFollowsTheNextController(t *testing.T) {
	var log auditLog
	adjust := func(_ *testcluster.Process, o *broker.Options) { o.Logger = zerolog.New(&log) }
	play(t, testcluster.Options{Seed: 1, Brokers: 3, Adjust: adjust}, func(s *scene) {
		sick := s.controller
		heal := s.Inject(s.Process(sick).Mount(testcluster.Data).Hang)
		time.Sleep(12 * time.Second)
		client := s.client()
		defer client.Close()
		must.Succeed(s.t, client.Ping(s.within(time.Second)))
		for range 60 {
			metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(s.within(5*time.Second), client.SeedBrokers()[(sick+s.Size()-s.seed)%s.Size()])
			must.Succeed(s.t, err)
			if now := s.Controller(); now == sick || int(metadata.ControllerID) != now || s.leads(sick) {
				s.t.Fatalf("broker %d names the controller %d, which is %d; the leaders are %v", sick, metadata.ControllerID, now, s.leaders())
			}
			for _, p := range metadata.Topics[0].Partitions {
				if int(p.Leader) != s.leaders()[p.Partition] {
					s.t.Fatalf("broker %d names %+v, and the leaders are %v", sick, p, s.leaders())
				}
			}
			time.Sleep(500 * time.Millisecond)
		}
		if wrong, right := log.count("shutting down"), log.count(`"to":"draining"`, "it cannot read the cluster directory"); wrong > 0 || right == 0 {
			s.t.Errorf("%d log lines name a shutdown, and %d the cluster directory", wrong, right)
		}
		if !testtier.Short() {
			heal()
			time.Sleep(7 * time.Minute)
			if !s.leads(sick) {
				s.t.Errorf("after the fault, the leaders are %v", s.leaders())
			}
		}
	})
}

func TestProducerDoesNotWaitForAReplacedLeaderWhoseMountHangs(t *testing.T) {
	play(t, testcluster.Options{Seed: 1, Brokers: 3}, func(s *scene) {
		client := s.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProduceRequestTimeout(time.Minute), kgo.MetadataMinAge(time.Second))
		defer client.Close()
		partition := int32(slices.Index(s.leaders(), s.controller))
		produce := func() {
			must.Succeed(s.t, client.ProduceSync(s.t.Context(), &kgo.Record{Topic: "orders", Partition: partition}).FirstErr())
		}
		produce()
		s.Inject(s.Process(s.controller).Mount(testcluster.Data).Hang)
		began := time.Now()
		if produce(); time.Since(began) > 12*time.Second {
			s.t.Errorf("the record has waited for %v", time.Since(began))
		}
	})
}
