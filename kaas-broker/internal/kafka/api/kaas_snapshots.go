package api

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// Snapshots creates, deletes and lists snapshots, and clones topics, on the active controller.
type Snapshots interface {
	Change(context.Context, adminapi.SnapshotChange) error
	List(context.Context, adminapi.SnapshotQuery) (adminapi.SnapshotList, error)
	// Clone may call mayRead after it has returned, for each group whose offsets it would write.
	Clone(ctx context.Context, request adminapi.CloneTopic, mayRead func(group string) bool) (adminapi.CloneState, error)
}

// answerSnapshotChange serves the tagged field of `kaas snapshots create` and `delete`, if a
// request with Alter on the cluster has one.
func (h *Handlers) answerSnapshotChange(ctx context.Context, request, response *kmsg.Tags) {
	change, found, err := adminapi.Get[adminapi.SnapshotChange](request)
	if !found || h.Snapshots == nil {
		return
	}
	if err != nil || change.Backup == nil && (change.Create == nil) == (change.Delete == nil) {
		err = refuse(kerr.InvalidRequest, "the request must either create or delete a snapshot")
	} else {
		err = h.Snapshots.Change(ctx, change)
	}
	adminapi.Put(response, outcomeOf(err))
}

// answerSnapshotQuery serves the tagged field of `kaas snapshots list`, if a request with Describe
// on the cluster has one.
func (h *Handlers) answerSnapshotQuery(ctx context.Context, request, response *kmsg.Tags) {
	query, found, err := adminapi.Get[adminapi.SnapshotQuery](request)
	if !found || h.Snapshots == nil {
		return
	}
	var list adminapi.SnapshotList
	if err != nil {
		err = refuse(kerr.InvalidRequest, "malformed request for snapshots: %v", err)
	} else {
		ctx, cancel := context.WithTimeout(ctx, alterTimeout)
		defer cancel()
		list, err = h.Snapshots.List(ctx, query)
	}
	list.Outcome = outcomeOf(err)
	adminapi.Put(response, list)
}

// outcomeOf keeps the cause, which other APIs withhold: the client administers the cluster.
func outcomeOf(err error) adminapi.Outcome {
	if err == nil {
		return adminapi.Outcome{}
	}
	return adminapi.Outcome{ErrorCode: codeOf(err), ErrorMessage: err.Error()}
}
