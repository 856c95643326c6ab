package api

import (
	"context"
	"errors"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// answerRepair serves the tagged field of `kaas repair-partition`, if an authorized request has one.
func (h *Handlers) answerRepair(ctx context.Context, request *kmsg.ElectLeadersRequest, response *kmsg.ElectLeadersResponse) {
	wanted, found, err := adminapi.Get[adminapi.RepairRequest](&request.UnknownTags)
	if !found {
		return
	}
	var answer adminapi.RepairResponse
	if err != nil {
		err = refuse(kerr.InvalidRequest, "malformed repair request: %v", err)
	} else {
		answer.Report, err = h.repair(ctx, wanted)
	}
	if err != nil {
		// The client administers the cluster, and needs the files and causes that other APIs withhold.
		answer.ErrorCode, answer.ErrorMessage = codeOf(err), err.Error()
	}
	adminapi.Put(&response.UnknownTags, answer)
}

func (h *Handlers) repair(ctx context.Context, r adminapi.RepairRequest) (adminapi.RepairReport, error) {
	k := active.Slot(r.Partition)
	if r.Topic != declare.CoordinatorTopic {
		topic, err := findPartition(h.Catalog.Snapshot(), strings.TrimPrefix(r.Topic, adminapi.RepairTopicPrefix), r.Partition)
		if err != nil {
			return adminapi.RepairReport{}, err
		}
		k = assignment.Key{Topic: topic.ID, Partition: r.Partition}
	}
	report, err := h.Partitions.Repair(ctx, k, r.DryRun)
	if errors.Is(err, ownership.ErrRepairing) {
		err = refuse(kerr.ReassignmentInProgress, "%v", err)
	}
	return report, err
}
