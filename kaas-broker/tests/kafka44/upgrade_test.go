package kafka44

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// One Java producer commits offsets throughout, so it meets each version of TxnOffsetCommit and
// ApiVersions after the other. Letters wait while their leader lacks Append.
func TestRollingUpgradeAndRollback(t *testing.T) {
	testtier.Change(t)
	old := lastWithout(t)
	cluster := harness.StartCluster(t, 2, harness.Options{Binary: old, Decodes: []string{"dead-letter"}})
	s := connect(t, cluster.Bootstrap())
	for _, topic := range []string{"jobs", "output"} {
		s.create(topic, 1, nil)
	}
	s.create("dlq.jobs", 1, takesLetters)
	committer, offset := harness.Launch(t, harness.JavaSource(t, harness.Java44, "testdata/Committer.java", s.address), func(string) {}), int64(0)
	commit := func() {
		offset++
		committer.Say(t, strconv.FormatInt(offset, 10))
		s.expectCommitted(offset)
	}
	replace := func(node int, binary string) {
		cluster.Brokers[node-1].Stop(t)
		cluster.Brokers[node-1].ResumeAs(t, binary)
		cluster.Settle(t)
		commit()
	}
	commit()
	replace(1, harness.Binary(t))
	replace(2, harness.Binary(t))
	s.configure("workers", withLetters...)

	replace(2, old)
	s.lead("jobs", 1)
	s.lead("dlq.jobs", 2)
	s.produce("first")
	s.decide(kgo.AckReject, "first")
	harness.Eventually(t, time.Minute, func() error {
		if !strings.Contains(cluster.Brokers[0].Log(), "runs an older release") {
			return errors.New("broker 1 has not tried to write the letter")
		}
		return nil
	})
	s.lead("dlq.jobs", 1)
	s.expectLetters("first jobs 0 0 workers 1 Offset rejected by client.")

	s.lead("dlq.jobs", 2)
	s.produce("second")
	s.decide(kgo.AckReject, "second")
	replace(1, old)
	s.decide(kgo.AckAccept, "second") // the release delivers a waiting record again
	s.configure("workers")
	committer.Finish(t, time.Minute)
}

// lead moves a topic's partition, and waits until each broker knows the new leader. That leader
// names itself first, and a broker logs only the first reason for which its letters wait.
func (s *site) lead(topic string, node int32) {
	s.t.Helper()
	var moves kadm.AlterPartitionAssignmentsReq
	moves.Assign(topic, 0, []int32{node})
	harness.Eventually(s.t, time.Minute, func() error {
		if _, err := s.admin.AlterPartitionAssignments(s.t.Context(), moves); err != nil {
			return err
		}
		for _, broker := range s.client.SeedBrokers() {
			request := kmsg.NewPtrMetadataRequest()
			request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
			response, err := request.RequestWith(s.t.Context(), broker)
			if err != nil {
				return err
			}
			if partitions := response.Topics[0].Partitions; len(partitions) == 0 || partitions[0].Leader != node {
				return fmt.Errorf("a broker describes %s as %+v", topic, partitions)
			}
		}
		return nil
	})
}

// decide acknowledges the group's next record, which must have that value.
func (s *site) decide(decision kgo.AckStatus, want string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	worker := s.newClient(kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
	defer worker.Close()
	var records []*kgo.Record
	for len(records) == 0 && ctx.Err() == nil {
		records = worker.PollFetches(ctx).Records()
	}
	if len(records) != 1 || string(records[0].Value) != want {
		s.t.Fatalf("got %d records, want only %q", len(records), want)
	}
	records[0].Ack(decision)
	must.Succeed(s.t, worker.FlushAcks(ctx))
}
