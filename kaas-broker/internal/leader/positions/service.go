// Package positions gives groups their positions in a topic that is cloned, restored or undeleted.
// The active controller's [Client] calls the leader of each coordinator partition, which serves
// [Route].
package positions

import (
	"context"
	"errors"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

const method peercall.Method[request, response] = "/kaas.positions.v1/slot"

// request seeds one group, or evicts members. Brokers of different releases exchange it as JSON.
type request struct {
	Slot  int                    `json:"slot"`
	Topic string                 `json:"topic"`
	ID    uuid.UUID              `json:"id"`
	Seed  *adminapi.GroupOffsets `json:"seed,omitempty"`
	Evict bool                   `json:"evict,omitzero"`
	// BlockJoins comes with Evict, and keeps the evicted members out.
	BlockJoins bool `json:"hold,omitzero"`
}

type response struct {
	// Error is worth a retry. Skipped says why the group cannot have these offsets.
	Error   string `json:"error,omitempty"`
	Skipped string `json:"skipped,omitempty"`
	// Blocked confirms BlockJoins. Waiting means that evicted members may still be reading.
	Blocked bool `json:"held,omitzero"`
	Waiting bool `json:"waiting,omitzero"`
}

// Route serves the active controller.
func Route(local *dataplane.Ref) peercall.Route {
	return method.Serve(func(ctx context.Context, r request) (response, error) { return serve(ctx, local, r), nil })
}

func serve(ctx context.Context, local *dataplane.Ref, r request) response {
	plane, err := local.Get()
	switch {
	case err != nil:
	case r.Seed != nil:
		err = plane.Groups.SeedOffsets(ctx, []coordinator.GroupSeed{r.seed()})[0]
	case r.BlockJoins:
		var ready bool
		if ready, err = plane.Groups.BlockJoins(ctx, r.Slot, r.Topic, r.ID); err == nil {
			return response{Blocked: true, Waiting: !ready}
		}
	case r.Evict:
		err = plane.Groups.EvictMembers(ctx, r.Slot, r.Topic, r.ID)
	default:
		err = errors.ErrUnsupported
	}
	switch {
	case err == nil:
		return response{}
	case errors.Is(err, coordinator.ErrGroupNotFound):
		return response{Skipped: "a group of another type has its name; delete that group first"}
	case errors.Is(err, coordinator.ErrInvalidGroupID):
		return response{Skipped: err.Error()}
	}
	return response{Error: err.Error()}
}

func (r request) seed() coordinator.GroupSeed {
	seed := coordinator.GroupSeed{Group: r.Seed.Group, Share: r.Seed.Share, InitialPartitions: r.Seed.InitialPartitions}
	for _, at := range r.Seed.Offsets {
		seed.Offsets = append(seed.Offsets, coordinator.CommitOffset{
			Partition: offset.Partition{Topic: r.Topic, Partition: at.Partition},
			TopicID:   r.ID, Offset: at.Offset, LeaderEpoch: at.LeaderEpoch, Metadata: string(at.Metadata),
		})
		if r.Seed.InitialPartitions == 0 { // an earlier release has stored the state
			seed.InitialPartitions = max(seed.InitialPartitions, at.Partition+1)
		}
	}
	return seed
}
