package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Partitions repairs the partitions that are assigned to this broker.
type Partitions interface {
	// Repair is commitguard.Repairer.Repair.
	Repair(ctx context.Context, k assignment.Key, dryRun bool) (adminapi.RepairReport, error)
}

// repairPartition names the partition's broker if that is another one. It does not forward the request,
// because a repair may take longer than brokers wait for each other.
func (c *call) repairPartition(ctx context.Context, r adminapi.RepairRequest) (response adminapi.RepairResponse, err error) {
	k := active.Slot(r.Partition)
	if r.Topic != declare.CoordinatorTopic {
		topic, err := api.FindPartition(c.Kafka.Catalog.Snapshot(), strings.TrimPrefix(r.Topic, adminapi.RepairTopicPrefix), r.Partition)
		if err != nil {
			return response, err
		}
		k = assignment.Key{Topic: topic.ID, Partition: r.Partition}
	}
	response.Report, err = c.Partitions.Repair(ctx, k, r.DryRun)
	switch {
	case errors.Is(err, ownership.ErrRepairing):
		err = adminapi.Refuse(kerr.ReassignmentInProgress, "%v", err)
	case api.ErrorCode(err) == kerr.NotLeaderForPartition.Code:
		response.AssignedTo = c.liveBrokerOf(k)
	}
	return response, err
}

func (c *call) liveBrokerOf(k assignment.Key) *int32 {
	a := c.Brokers.Assignment()
	row, known := placement.Row(a, k)
	if b, found := a.Broker(row.Assigned); known && found && b.State != assignment.Fenced {
		return new(b.ID)
	}
	return nil
}

func repairRecord(r adminapi.RepairRequest, _ adminapi.RepairResponse, _ error) record {
	if r.DryRun {
		return record{}
	}
	return record{"RepairPartition", audit.Topic(r.Topic), fmt.Sprint("partition=", r.Partition)}
}
