package admin

import (
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/problems"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Problems lists what the brokers report, as far as they answer and this user may ask.
func (c *Client) Problems(ctx context.Context) []declare.Problem {
	brokers, _ := c.adm.ListBrokers(ctx)
	all, _ := c.reportedProblems(ctx, brokers.NodeIDs())
	return all
}

// reportedProblems asks each broker for its problems. unchecked are the brokers that gave no answer.
func (c *Client) reportedProblems(ctx context.Context, brokers []int32) (all []declare.Problem, unchecked []int32) {
	lists, errs := make([][]declare.Problem, len(brokers)), make([]error, len(brokers))
	var requests sync.WaitGroup
	for i, id := range brokers {
		requests.Go(func() { lists[i], errs[i] = c.problemsOf(ctx, id) })
	}
	requests.Wait()
	for i, err := range errs {
		if err != nil && !errors.Is(err, kerr.ClusterAuthorizationFailed) { // addVolumes warns of that
			unchecked = append(unchecked, brokers[i])
		}
	}
	return problems.Merge(lists...), unchecked
}

// problemsOf returns none for Apache Kafka and for older releases, which do not know the key.
func (c *Client) problemsOf(ctx context.Context, broker int32) (list []declare.Problem, err error) {
	settings, err := c.settings(ctx, BrokerResource(strconv.Itoa(int(broker))), problems.Key)
	if err != nil || len(settings) != 1 || settings[0].Key != problems.Key || settings[0].Value == nil {
		return nil, err
	}
	err = json.Unmarshal([]byte(*settings[0].Value), &list)
	return list, err
}

func (s *Status) addReported(reported []declare.Problem, unchecked []int32) {
	for _, p := range reported {
		if p.Kind == declare.OtherProblem {
			s.problemf("broker %d: %s", p.Broker, p.Message)
		} else {
			s.problemf("%s", p.Message)
		}
	}
	for _, id := range unchecked {
		if b := s.broker(id); b != nil && b.State == brokerUp {
			s.problemf("broker %d did not list its problems", id)
		}
	}
}
