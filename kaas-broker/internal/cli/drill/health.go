package drill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// takesPart reports whether a broker can get partitions of the drill. One that an administrator has
// drained must stay so.
func takesPart(b admin.BrokerStatus) bool {
	return b.State == display.BrokerUp && b.Address != "" && b.Standby != string(assignment.Drained)
}

// choose selects the brokers of the session.
func (s *session) choose(ctx context.Context, status *admin.Status) error {
	for _, b := range status.Brokers {
		if takesPart(b) {
			s.brokers = append(s.brokers, b)
		} else {
			s.Notice(fmt.Sprintf("warning: broker %d is left out, because it is drained or not available", b.ID))
		}
	}
	if len(s.brokers) == 0 {
		return errors.New("no broker can lead a partition; see kaas status")
	}
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	_, err := route.Call(ctx, route.To(ctx, s.client, s.brokers[0].ID), adminapi.OpListProblems, adminapi.None{})
	s.isKaas = !errors.Is(err, adminapi.ErrNotKaas)
	return nil
}

func (s *session) brokerIDs() (ids []int32) {
	for _, b := range s.brokers {
		ids = append(ids, b.ID)
	}
	return ids
}

func (s *session) status(ctx context.Context) (admin.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	return s.admin.Status(ctx)
}

// healthyStatus fails if kaas status would, and while a restarted broker does not serve yet.
func (s *session) healthyStatus(ctx context.Context) (admin.Status, error) {
	status, err := s.status(ctx)
	switch {
	case err != nil:
		return status, err
	case slices.ContainsFunc(status.Reported, s.isDamage):
		return status, errDamaged
	}
	for _, problem := range status.Problems {
		// An older release cannot list its problems, but can be drilled.
		if !strings.Contains(problem, adminapi.ErrOldBroker.Error()) {
			return status, errors.New(problem)
		}
	}
	for _, b := range status.Brokers {
		if b.Standby == string(assignment.Settling) {
			return status, fmt.Errorf("broker %d is %s", b.ID, b.Standby)
		}
	}
	return status, nil
}

// awaitRecovery waits until the cluster is healthy, each broker leads its partitions of the drill,
// and all clients have made progress since. It returns the active controller.
func (s *session) awaitRecovery(ctx context.Context, timeout time.Duration) (controller int32, _ error) {
	var healthy time.Time
	s.leadersChosen = false
	err := s.await(ctx, timeout, "waiting for a healthy cluster", func(ctx context.Context) error {
		status, err := s.healthyStatus(ctx)
		if err == nil {
			err = s.returnLeaders(ctx)
		}
		if err != nil {
			healthy = time.Time{}
			return err
		}
		if healthy.IsZero() {
			healthy = time.Now()
		}
		controller = status.Controller
		for _, w := range s.workloads {
			if err := w.progress.since(healthy); err != nil {
				return fmt.Errorf("%s: %w", w.topic, err)
			}
		}
		return nil
	})
	return controller, err
}

// returnLeaders gives each partition back to its first replica, and fails until that leads it. A
// failover of kaas removes the pin, and Apache Kafka would wait up to five minutes.
func (s *session) returnLeaders(ctx context.Context) error {
	topics, err := s.layout(ctx)
	if err != nil {
		return err
	}
	var away error
	for _, name := range s.topics() {
		for _, p := range topics[name].Partitions {
			if preferred := s.replicas(p.Partition)[0]; p.Leader != preferred {
				away = fmt.Errorf("broker %d does not lead %s-%d", preferred, name, p.Partition)
			}
		}
	}
	if away == nil && s.leadersChosen {
		return nil
	}
	if err := s.chooseLeaders(ctx); err != nil {
		return fmt.Errorf("choose the leaders of the drill's partitions: %w", err)
	}
	s.leadersChosen = true
	return away
}

// chooseLeaders ignores the results of single partitions, because the caller asks for the leaders.
func (s *session) chooseLeaders(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	var assignments kadm.AlterPartitionAssignmentsReq
	var partitions kadm.TopicsSet
	for _, w := range s.workloads {
		for partition := range w.partitions {
			assignments.Assign(w.topic, partition, s.replicas(partition))
			partitions.Add(w.topic, partition)
		}
	}
	if s.isKaas {
		_, err = kadm.NewClient(s.client).AlterPartitionAssignments(ctx, assignments)
	} else {
		_, err = kadm.NewClient(s.client).ElectLeaders(ctx, kadm.ElectPreferredReplica, partitions)
	}
	return err
}

// layout is the metadata of the session's topics, by name.
type layout map[string]kmsg.MetadataResponseTopic

// layoutTimeout is short, because the broker that is asked may freeze.
const layoutTimeout = 5 * time.Second

func (s *session) layout(ctx context.Context) (layout, error) {
	ctx, cancel := context.WithTimeout(ctx, layoutTimeout)
	defer cancel()
	broker, err := route.Any(ctx, s.client)
	if err != nil {
		return nil, err
	}
	request := kmsg.NewPtrMetadataRequest()
	for _, name := range s.topics() {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return nil, err
	}
	topics := layout{}
	for _, topic := range response.Topics {
		if err := kerr.ErrorForCode(topic.ErrorCode); err != nil {
			return nil, err
		}
		if topic.Topic != nil {
			topics[*topic.Topic] = topic
		}
	}
	return topics, nil
}

// moved counts the partitions that a broker led in one layout, and whose leadership has ended in a
// later one. The epoch also shows a partition that has left and returned in between.
func (l layout) moved(victim int32, later layout) (count int) {
	for name, topic := range l {
		for _, before := range topic.Partitions {
			ended := func(now kmsg.MetadataResponseTopicPartition) bool {
				return now.Partition == before.Partition && now.Leader >= 0 && now.LeaderEpoch > before.LeaderEpoch
			}
			if before.Leader == victim && slices.ContainsFunc(later[name].Partitions, ended) {
				count++
			}
		}
	}
	return count
}
