// Package groupoffsets reads the offsets of many groups from a cluster of kaas or Apache Kafka.
package groupoffsets

import (
	"cmp"
	"context"
	"errors"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
)

// Client is a *kgo.Client, or wraps one.
type Client interface {
	RequestSharded(ctx context.Context, request kmsg.Request) []kgo.ResponseShard
}

// Group names a group. A share group has start offsets instead of committed ones.
type Group struct {
	Name  string
	Share bool
}

// Offset is a group's position in a partition. At is negative if it has none.
type Offset struct {
	Topic       string // empty if the client could not resolve TopicID
	TopicID     uuid.UUID
	Partition   int32
	At          int64
	LeaderEpoch int32
	Metadata    string
	Err         error
}

// Result is empty for a group that does not exist.
type Result struct {
	Offsets []Offset
	Err     error
}

// Read returns a result for each group. With requireStable, an offset in an open transaction has an
// error. With topics, the results may lack the offsets of other topics.
func Read(ctx context.Context, client Client, groups []Group, requireStable bool, topics ...string) map[Group]Result {
	var filter kmsg.Tags
	if len(topics) == 1 { // the request repeats the filter for each group
		adminapi.Put(&filter, adminapi.Coverage{Topics: topics})
	}
	all := results{}
	committed, starts := &kmsg.OffsetFetchRequest{RequireStable: requireStable}, kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	for _, g := range groups {
		all.set(g, nil, rawconn.ErrMalformed) // unless a response has it
		if g.Share {
			starts.Groups = append(starts.Groups, kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: g.Name})
		} else {
			committed.Groups = append(committed.Groups, kmsg.OffsetFetchRequestGroup{Group: g.Name, MemberEpoch: -1, UnknownTags: filter})
		}
	}
	var shards []kgo.ResponseShard
	if len(committed.Groups) > 0 {
		shards = client.RequestSharded(ctx, committed)
	}
	if len(starts.Groups) > 0 {
		shards = append(shards, client.RequestSharded(ctx, starts)...)
	}
	for _, shard := range shards {
		if shard.Err != nil {
			all.fail(shard.Req, shard.Err)
		} else {
			all.add(shard.Resp)
		}
	}
	return all
}

type results map[Group]Result

func (r results) set(g Group, offsets []Offset, err error) {
	if errors.Is(err, kerr.GroupIDNotFound) {
		err = nil
	}
	r[g] = Result{offsets, err}
}

func (r results) fail(request kmsg.Request, err error) {
	switch request := request.(type) {
	case *kmsg.OffsetFetchRequest:
		for _, g := range request.Groups {
			r.set(Group{g.Group, false}, nil, err)
		}
	case *kmsg.DescribeShareGroupOffsetsRequest:
		for _, g := range request.Groups {
			r.set(Group{g.GroupID, true}, nil, err)
		}
	}
}

func (r results) add(response kmsg.Response) {
	switch response := response.(type) {
	case *kmsg.OffsetFetchResponse:
		for _, g := range response.Groups {
			var offsets []Offset
			for _, t := range g.Topics {
				for _, p := range t.Partitions {
					metadata := *cmp.Or(p.Metadata, new(""))
					offsets = append(offsets, Offset{t.Topic, t.TopicID, p.Partition, p.Offset, p.LeaderEpoch, metadata, kerr.ErrorForCode(p.ErrorCode)})
				}
			}
			r.set(Group{g.Group, false}, offsets, kerr.ErrorForCode(g.ErrorCode))
		}
	case *kmsg.DescribeShareGroupOffsetsResponse:
		for _, g := range response.Groups {
			var offsets []Offset
			for _, t := range g.Topics {
				for _, p := range t.Partitions {
					offsets = append(offsets, Offset{t.Topic, t.TopicID, p.Partition, p.StartOffset, p.LeaderEpoch, "", kerr.ErrorForCode(p.ErrorCode)})
				}
			}
			r.set(Group{g.GroupID, true}, offsets, kerr.ErrorForCode(g.ErrorCode))
		}
	}
}
