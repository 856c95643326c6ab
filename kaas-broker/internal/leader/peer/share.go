package peer

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"

	"connectrpc.com/connect"

	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// ShareService connects partition leaders and the coordinators of share groups. Like [Service], it
// answers only for what the broker leads, and each call may be repeated.
type ShareService interface {
	// LoadShares and WriteShares are those of coordinator.Coordinator.
	LoadShares(ctx context.Context, group string, loads []share.Load) ([]share.Loaded, error)
	WriteShares(ctx context.Context, group string, writes []share.Write) ([]error, error)
	// LogBounds omits the partitions that the broker does not lead.
	LogBounds(ctx context.Context, partitions []share.Partition) (map[share.Partition]Bounds, error)
}

// Bounds are the offsets between which a partition can be read.
type Bounds struct{ LogStart, HighWatermark int64 }

// NewShareHandler is [NewHandler] for a ShareService.
func NewShareHandler(service ShareService) (path string, handler http.Handler) {
	return peerv1.NewShareServiceHandler(shareServer{service},
		connect.WithReadMaxBytes(maxMessage), connect.WithCompressMinBytes(worthCompressing))
}

// ShareAt is [Client.At] for a ShareService.
func (c *Client) ShareAt(address string) ShareService { return c.remoteAt(address) }

type shareServer struct{ service ShareService }

func (s shareServer) LoadShares(ctx context.Context, r *peerv1.LoadSharesRequest) (*peerv1.LoadSharesResponse, error) {
	loads := make([]share.Load, len(r.GetLoads()))
	for i, load := range r.GetLoads() {
		partition, err := sharePartitionFrom(load.GetPartition())
		if err != nil {
			return nil, malformed(err)
		}
		loads[i] = share.Load{Partition: partition, LeaderEpoch: load.GetLeaderEpoch(), Start: load.GetStart()}
	}
	results, err := s.service.LoadShares(ctx, r.GetGroup(), loads)
	if err != nil {
		return nil, refusal(err)
	}
	response := &peerv1.LoadSharesResponse{}
	for _, result := range results {
		state := result.State
		response.Results = append(response.Results, &peerv1.ShareLoaded{
			Failure: failureOf(result.Err), Progress: shareProgressTo(state.Progress),
			Epoch: state.Epoch, Sequence: state.Sequence, LoadedBy: state.LoadedBy, WrittenBy: state.WrittenBy,
		})
	}
	return response, nil
}

func (r remote) LoadShares(ctx context.Context, group string, loads []share.Load) ([]share.Loaded, error) {
	request := &peerv1.LoadSharesRequest{Group: validText(group)}
	for _, load := range loads {
		request.Loads = append(request.Loads, &peerv1.ShareLoad{
			Partition: sharePartitionTo(load.Partition), LeaderEpoch: load.LeaderEpoch, Start: load.Start,
		})
	}
	response, err := r.shares.LoadShares(ctx, request)
	if err != nil {
		return nil, r.explain(ctx, err)
	}
	if len(response.GetResults()) != len(loads) {
		return nil, errNoResult
	}
	results := make([]share.Loaded, len(loads))
	for i, m := range response.GetResults() {
		state := share.State{Epoch: m.GetEpoch(), Sequence: m.GetSequence(), LoadedBy: m.GetLoadedBy(), WrittenBy: m.GetWrittenBy()}
		if state.Progress, err = shareProgressFrom(m.GetProgress()); err != nil {
			return nil, err
		}
		results[i] = share.Loaded{State: state, Err: errorOf(m.GetFailure())}
	}
	return results, nil
}

func (s shareServer) WriteShares(ctx context.Context, r *peerv1.WriteSharesRequest) (*peerv1.WriteSharesResponse, error) {
	writes := make([]share.Write, len(r.GetWrites()))
	for i, write := range r.GetWrites() {
		partition, invalidPartition := sharePartitionFrom(write.GetPartition())
		progress, invalidProgress := shareProgressFrom(write.GetProgress())
		if err := errors.Join(invalidPartition, invalidProgress); err != nil {
			return nil, malformed(err)
		}
		writes[i] = share.Write{Partition: partition, Epoch: write.GetEpoch(), Sequence: write.GetSequence(), Progress: progress}
	}
	results, err := s.service.WriteShares(ctx, r.GetGroup(), writes)
	if err != nil {
		return nil, refusal(err)
	}
	return &peerv1.WriteSharesResponse{Results: resultsTo(results)}, nil
}

func (r remote) WriteShares(ctx context.Context, group string, writes []share.Write) ([]error, error) {
	request := &peerv1.WriteSharesRequest{Group: validText(group)}
	for _, write := range writes {
		request.Writes = append(request.Writes, &peerv1.ShareWrite{
			Partition: sharePartitionTo(write.Partition), Epoch: write.Epoch, Sequence: write.Sequence, Progress: shareProgressTo(write.Progress),
		})
	}
	response, err := r.shares.WriteShares(ctx, request)
	if err != nil {
		return nil, r.explain(ctx, err)
	}
	return resultsFrom(response.GetResults(), len(writes))
}

func (s shareServer) LogBounds(ctx context.Context, r *peerv1.LogBoundsRequest) (_ *peerv1.LogBoundsResponse, err error) {
	partitions := make([]share.Partition, len(r.GetPartitions()))
	for i, p := range r.GetPartitions() {
		if partitions[i], err = sharePartitionFrom(p); err != nil {
			return nil, malformed(err)
		}
	}
	found, err := s.service.LogBounds(ctx, partitions)
	if err != nil {
		return nil, refusal(err)
	}
	response := &peerv1.LogBoundsResponse{}
	for p, bounds := range found {
		response.Partitions = append(response.Partitions, &peerv1.PartitionBounds{
			Partition: sharePartitionTo(p), LogStart: bounds.LogStart, HighWatermark: bounds.HighWatermark,
		})
	}
	return response, nil
}

func (r remote) LogBounds(ctx context.Context, partitions []share.Partition) (map[share.Partition]Bounds, error) {
	request := &peerv1.LogBoundsRequest{}
	for _, p := range partitions {
		request.Partitions = append(request.Partitions, sharePartitionTo(p))
	}
	response, err := r.shares.LogBounds(ctx, request)
	if err != nil {
		return nil, r.explain(ctx, err)
	}
	found := make(map[share.Partition]Bounds, len(response.GetPartitions()))
	for _, m := range response.GetPartitions() {
		p, err := sharePartitionFrom(m.GetPartition())
		if err != nil {
			return nil, err
		}
		found[p] = Bounds{LogStart: m.GetLogStart(), HighWatermark: m.GetHighWatermark()}
	}
	return found, nil
}

func sharePartitionTo(p share.Partition) *peerv1.Partition {
	return &peerv1.Partition{Topic: p.Topic, TopicId: idText(p.TopicID), Partition: p.Partition}
}

func sharePartitionFrom(m *peerv1.Partition) (share.Partition, error) {
	id, err := idFrom(m.GetTopicId())
	return share.Partition{Topic: m.GetTopic(), TopicID: id, Partition: m.GetPartition()}, err
}

// rangeFields is how many numbers stand for a range. A message for each would cost an allocation.
const rangeFields = 3

func shareProgressTo(p share.Progress) *peerv1.ShareProgress {
	m := &peerv1.ShareProgress{End: p.End, Unfinished: make([]int64, 0, rangeFields*len(p.Unfinished))}
	m.LettersWritten, m.LettersDropped = p.DeadLetters.Written, p.DeadLetters.Dropped
	for _, r := range p.Unfinished {
		m.Unfinished = append(m.Unfinished, r.First, r.Last, int64(r.Deliveries))
	}
	return m
}

func shareProgressFrom(m *peerv1.ShareProgress) (share.Progress, error) {
	p := share.Progress{End: m.GetEnd(), DeadLetters: share.DeadLetters{Written: m.GetLettersWritten(), Dropped: m.GetLettersDropped()}}
	for r := range slices.Chunk(m.GetUnfinished(), rangeFields) {
		if len(r) < rangeFields || r[2] < 0 || r[2] > math.MaxInt16 {
			return p, fmt.Errorf("%w: range %v", errMalformed, r)
		}
		p.Unfinished = append(p.Unfinished, share.Range{First: r[0], Last: r[1], Deliveries: int16(r[2])})
	}
	return p, nil
}
