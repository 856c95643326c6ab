package admin

import (
	"cmp"
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Brokers makes this broker a standby, and knows which brokers are.
type Brokers interface {
	SetDrained(bool) error
	Assignment() *assignment.Assignment
}

func (c *call) drain(_ context.Context, r adminapi.DrainRequest) (adminapi.None, error) {
	return adminapi.None{}, c.setDrained(r.Broker, true)
}

func (c *call) undrain(_ context.Context, r adminapi.DrainRequest) (adminapi.None, error) {
	return adminapi.None{}, c.setDrained(r.Broker, false)
}

func (c *call) setDrained(broker int32, drained bool) error {
	if own := c.Kafka.Broker.NodeID; broker != own {
		return adminapi.Refuse(kerr.InvalidRequest, "the address of broker %d leads to broker %d", broker, own)
	}
	if err := c.Brokers.SetDrained(drained); err != nil {
		return adminapi.Refuse(kerr.InvalidRequest, "%v", err)
	}
	return nil
}

func drainRecord(operation string) func(adminapi.DrainRequest, adminapi.None, error) record {
	return func(r adminapi.DrainRequest, _ adminapi.None, _ error) record {
		return record{operation: operation, resource: fmt.Sprint("BROKER:", r.Broker)}
	}
}

func (c *call) listBrokers(context.Context, adminapi.None) (roles []adminapi.BrokerRole, _ error) {
	a := c.Brokers.Assignment()
	partitions := map[int32]int{}
	count := func(rows []assignment.Partition) {
		for _, row := range rows {
			partitions[row.Assigned]++
			if row.Leader != row.Assigned {
				partitions[row.Leader]++
			}
		}
	}
	count(a.Slots)
	for _, t := range a.Topics() {
		if t.HoldsName() {
			count(t.Partitions)
		}
	}
	for _, b := range a.Brokers {
		if b.State != assignment.Fenced {
			roles = append(roles, adminapi.BrokerRole{Broker: b.ID, Standby: string(b.Standby), Partitions: partitions[b.ID]})
		}
	}
	return roles, nil
}

// listProblems tells a client that may not describe a topic only that there is a problem.
func (c *call) listProblems(context.Context, adminapi.None) ([]declare.Problem, error) {
	all := c.Problems.List()
	for i, p := range all {
		if name := cmp.Or(p.Topic, p.Prefix); name != "" && name != declare.CoordinatorTopic && !c.seesTopic(name) {
			all[i] = declare.Problem{
				Kind: declare.OtherProblem, Broker: p.Broker, Warning: p.Warning,
				Message: "a topic has a problem: the details need Describe on that topic",
			}
		}
	}
	return all, nil
}

func (c *call) checkup(ctx context.Context, query adminapi.CheckupQuery) (adminapi.Checkup, error) {
	if query.Diagnostics && !c.mayCluster(auth.Alter) {
		return adminapi.Checkup{}, kerr.ClusterAuthorizationFailed
	}
	checkup := c.Checkup(ctx, query)
	if !query.OnlyVolumes {
		checkup.Producers = c.Kafka.Producers()
	}
	for _, p := range checkup.Producers {
		if p.Trait == adminapi.Writes && !c.HasQuota(p.Principal, p.ClientID) {
			p.Trait = adminapi.NoQuota
			checkup.Producers = append(checkup.Producers, p)
		}
	}
	for i := range checkup.Producers {
		if p := &checkup.Producers[i]; !c.seesTopic(p.Topic) {
			p.Principal, p.ClientID, p.Topic = "", "", ""
		}
	}
	for i, name := range checkup.Unsynced.Topics {
		if !c.seesTopic(name) {
			checkup.Unsynced.Topics[i] = ""
		}
	}
	return checkup, checkup.Err()
}
