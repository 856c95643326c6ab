package peer

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"connectrpc.com/connect"
	"github.com/google/uuid"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/progress"
	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

// MirrorService is what each broker does for the mirrors that the active controller runs. Like
// [Service], it answers only for what the broker leads, and each call may be repeated.
type MirrorService interface {
	// MirrorProgress reports the partitions of a mirror, promoted ones included.
	MirrorProgress(ctx context.Context, mirror string) ([]progress.Partition, error)
	// ImportOffsets is [coordinator.Coordinator.ImportOffsets].
	ImportOffsets(ctx context.Context, from offset.Snapshot, groups []coordinator.GroupImport) []coordinator.ImportResult
	// ImportedOffsets is [coordinator.Coordinator.ImportedOffsets].
	ImportedOffsets(ctx context.Context, slots []int, topics []uuid.UUID) ([]coordinator.GroupImport, error)
	// ReadBatchHeader returns the header of the first batch that ends at or above an offset, or
	// nothing if there is none.
	ReadBatchHeader(ctx context.Context, key Key, offset int64) ([]byte, error)
}

// NewMirrorHandler is [NewHandler] for a MirrorService.
func NewMirrorHandler(service MirrorService) (path string, handler http.Handler) {
	return peerv1.NewMirrorServiceHandler(mirrorServer{service},
		connect.WithReadMaxBytes(maxMessage), connect.WithCompressMinBytes(worthCompressing))
}

// MirrorAt is [Client.At] for a MirrorService.
func (c *Client) MirrorAt(address string) MirrorService { return c.remoteAt(address) }

type mirrorServer struct{ service MirrorService }

func (s mirrorServer) MirrorProgress(ctx context.Context, r *peerv1.MirrorProgressRequest) (*peerv1.MirrorProgressResponse, error) {
	partitions, err := s.service.MirrorProgress(ctx, r.GetMirror())
	if err != nil {
		return nil, refusal(err)
	}
	response := &peerv1.MirrorProgressResponse{}
	for _, p := range partitions {
		response.Partitions = append(response.Partitions, &peerv1.PartitionProgress{
			TopicId: idText(p.Topic), Partition: p.Partition, Following: p.Following, PromotedOffset: p.PromotedOffset,
			LogStart: p.LogStart, LastStable: p.LastStable, HighWatermark: p.HighWatermark,
			SourceHighWatermark: p.SourceHighWatermark, Behind: durationpb.New(p.Behind), Missed: p.Missed,
			Verified: p.Verified, Failure: validText(p.Failure), Waiting: validText(p.Waiting), MissedAtMillis: p.MissedAtMillis,
		})
	}
	return response, nil
}

func (r remote) MirrorProgress(ctx context.Context, mirror string) ([]progress.Partition, error) {
	response, err := r.mirrors.MirrorProgress(ctx, &peerv1.MirrorProgressRequest{Mirror: mirror})
	if err != nil {
		return nil, r.explain(ctx, err)
	}
	partitions := make([]progress.Partition, len(response.GetPartitions()))
	for i, p := range response.GetPartitions() {
		id, err := idFrom(p.GetTopicId())
		if err != nil {
			return nil, err
		}
		partitions[i] = progress.Partition{
			Topic: id, Partition: p.GetPartition(), Following: p.GetFollowing(), PromotedOffset: p.GetPromotedOffset(),
			LogStart: p.GetLogStart(), LastStable: p.GetLastStable(), HighWatermark: p.GetHighWatermark(),
			SourceHighWatermark: p.GetSourceHighWatermark(), Behind: p.GetBehind().AsDuration(), Missed: p.GetMissed(),
			Verified: p.GetVerified(), Failure: p.GetFailure(), Waiting: p.GetWaiting(), MissedAtMillis: p.GetMissedAtMillis(),
		}
	}
	return partitions, nil
}

func (s mirrorServer) ImportOffsets(ctx context.Context, r *peerv1.ImportOffsetsRequest) (*peerv1.ImportOffsetsResponse, error) {
	groups, err := groupImportsFrom(r.GetGroups())
	if err != nil {
		return nil, malformed(err)
	}
	from := offset.Snapshot{Epoch: r.GetSnapshotEpoch(), Counter: r.GetSnapshotCounter()}
	response := &peerv1.ImportOffsetsResponse{}
	for _, result := range s.service.ImportOffsets(ctx, from, groups) {
		message := &peerv1.ImportResult{Failure: failureOf(result.Err), HasMembers: result.HasMembers}
		for _, stored := range result.Offsets {
			message.Offsets = append(message.Offsets, &peerv1.HeldOffset{Offset: stored.Offset, Local: stored.Local})
		}
		response.Results = append(response.Results, message)
	}
	return response, nil
}

func (r remote) ImportOffsets(ctx context.Context, from offset.Snapshot, groups []coordinator.GroupImport) []coordinator.ImportResult {
	request := &peerv1.ImportOffsetsRequest{SnapshotEpoch: from.Epoch, SnapshotCounter: from.Counter, Groups: groupImportsOf(groups)}
	response, err := r.mirrors.ImportOffsets(ctx, request)
	if err == nil && len(response.GetResults()) != len(groups) {
		err = errNoResult
	}
	if err != nil {
		return slices.Repeat([]coordinator.ImportResult{{Err: r.explain(ctx, err)}}, len(groups))
	}
	results := make([]coordinator.ImportResult, len(groups))
	for i, message := range response.GetResults() {
		results[i] = importResultFrom(message, len(groups[i].Offsets))
	}
	return results
}

func importResultFrom(message *peerv1.ImportResult, offsets int) coordinator.ImportResult {
	result := coordinator.ImportResult{Err: errorOf(message.GetFailure()), HasMembers: message.GetHasMembers()}
	if result.Err == nil && len(message.GetOffsets()) != offsets {
		return coordinator.ImportResult{Err: errNoResult}
	}
	for _, stored := range message.GetOffsets() {
		result.Offsets = append(result.Offsets, coordinator.HeldOffset{Offset: stored.GetOffset(), Local: stored.GetLocal()})
	}
	return result
}

func (s mirrorServer) ImportedOffsets(ctx context.Context, r *peerv1.ImportedOffsetsRequest) (_ *peerv1.ImportedOffsetsResponse, err error) {
	slots, topics := make([]int, len(r.GetSlots())), make([]uuid.UUID, len(r.GetTopicIds()))
	for i, number := range r.GetSlots() {
		slots[i] = int(number)
	}
	for i, text := range r.GetTopicIds() {
		if topics[i], err = idFrom(text); err != nil {
			return nil, malformed(err)
		}
	}
	groups, err := s.service.ImportedOffsets(ctx, slots, topics)
	if err != nil {
		return nil, refusal(err)
	}
	return &peerv1.ImportedOffsetsResponse{Groups: groupImportsOf(groups)}, nil
}

func (r remote) ImportedOffsets(ctx context.Context, slots []int, topics []uuid.UUID) ([]coordinator.GroupImport, error) {
	request := &peerv1.ImportedOffsetsRequest{}
	for _, number := range slots {
		request.Slots = append(request.Slots, int32(number))
	}
	for _, id := range topics {
		request.TopicIds = append(request.TopicIds, idText(id))
	}
	response, err := r.mirrors.ImportedOffsets(ctx, request)
	if err != nil {
		return nil, r.explain(ctx, err)
	}
	return groupImportsFrom(response.GetGroups())
}

func groupImportsOf(groups []coordinator.GroupImport) (messages []*peerv1.GroupImport) {
	for _, g := range groups {
		message := &peerv1.GroupImport{Group: validText(g.Group), Share: g.Share, Removed: importedOffsetsOf(g.Removed)}
		if g.Share {
			message.ShareOffsets = importedOffsetsOf(g.Offsets)
		} else {
			message.Offsets = importedOffsetsOf(g.Offsets)
		}
		messages = append(messages, message)
	}
	return messages
}

func groupImportsFrom(messages []*peerv1.GroupImport) (groups []coordinator.GroupImport, _ error) {
	for _, g := range messages {
		offsets, badOffset := importedOffsetsFrom(slices.Concat(g.GetOffsets(), g.GetShareOffsets()))
		removed, badRemoval := importedOffsetsFrom(g.GetRemoved())
		if err := cmp.Or(badOffset, badRemoval); err != nil {
			return nil, err
		}
		groups = append(groups, coordinator.GroupImport{Group: g.GetGroup(), Share: g.GetShare(), Offsets: offsets, Removed: removed})
	}
	return groups, nil
}

func importedOffsetsOf(offsets []coordinator.CommitOffset) (messages []*peerv1.ImportedOffset) {
	for _, o := range offsets {
		messages = append(messages, &peerv1.ImportedOffset{
			Topic: o.Topic, TopicId: idText(o.TopicID), Partition: o.Partition.Partition, Offset: o.Offset, Metadata: validText(o.Metadata),
		})
	}
	return messages
}

func importedOffsetsFrom(messages []*peerv1.ImportedOffset) (offsets []coordinator.CommitOffset, _ error) {
	for _, o := range messages {
		id, err := idFrom(o.GetTopicId())
		if err != nil {
			return nil, err
		}
		offsets = append(offsets, coordinator.CommitOffset{
			Partition: offset.Partition{Topic: o.GetTopic(), Partition: o.GetPartition()},
			TopicID:   id, Offset: o.GetOffset(), Metadata: o.GetMetadata(),
		})
	}
	return offsets, nil
}

func (s mirrorServer) ReadBatchHeader(ctx context.Context, r *peerv1.ReadBatchHeaderRequest) (*peerv1.ReadBatchHeaderResponse, error) {
	id, err := idFrom(r.GetTopicId())
	if err != nil {
		return nil, malformed(err)
	}
	header, err := s.service.ReadBatchHeader(ctx, Key{Topic: id, Partition: r.GetPartition()}, r.GetOffset())
	if err != nil {
		return nil, refusal(err)
	}
	return &peerv1.ReadBatchHeaderResponse{Header: header}, nil
}

func (r remote) ReadBatchHeader(ctx context.Context, key Key, offset int64) ([]byte, error) {
	response, err := r.mirrors.ReadBatchHeader(ctx, &peerv1.ReadBatchHeaderRequest{TopicId: idText(key.Topic), Partition: key.Partition, Offset: offset})
	if err != nil {
		return nil, r.explain(ctx, err)
	}
	return response.GetHeader(), nil
}
