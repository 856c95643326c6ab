package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

// maxOffsets bounds the memory that a source can fill with one snapshot.
const maxOffsets = 1_000_000

// groupKey names a group. The source may have replaced a group with one of the other type.
type groupKey struct {
	name  string
	share bool
}

// sourceGroup is a group of the source.
type sourceGroup struct {
	groupKey

	running bool // it had members before its offsets were read
	// unlisted is set for a group that is only known from an earlier import.
	unlisted bool
	// offsets have the topic ids of this cluster.
	offsets []coordinator.CommitOffset
	// imported are the offsets that earlier snapshots have stored here.
	imported []coordinator.CommitOffset
	// unset counts the partitions that a share group consumes and has no start offset for.
	unset int
	err   error // offsets may be incomplete
}

// isHidden reports whether the source no longer lets the mirror's user see the group.
func (g *sourceGroup) isHidden() bool {
	return g.unlisted && errors.Is(g.err, kerr.GroupAuthorizationFailed)
}

// removed returns the imported offsets that the group's coordinator on the source does not have.
// ListGroups proves nothing, because it silently leaves out groups.
func (g *sourceGroup) removed() []coordinator.CommitOffset {
	present := make(map[offset.Partition]bool, len(g.offsets))
	for _, o := range g.offsets {
		present[o.Partition] = true
	}
	return filter(g.imported, func(o coordinator.CommitOffset) bool { return g.err == nil && !present[o.Partition] })
}

// listGroups returns the groups that the mirror's user may see. If a kaas source leaves out a
// coordinator partition, the other groups come with an *adminapi.IncompleteError.
func (r *remote) listGroups(ctx context.Context) (groups []kmsg.ListGroupsResponseGroup, _ error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request := kmsg.NewPtrListGroupsRequest()
	adminapi.Put(&request.UnknownTags, adminapi.Coverage{})
	var coverages []*kmsg.Tags
	for _, shard := range r.client.RequestSharded(ctx, request) {
		response, matches := shard.Resp.(*kmsg.ListGroupsResponse)
		if shard.Err != nil || !matches {
			return nil, cmp.Or(shard.Err, source.ErrMalformed)
		}
		if err := source.ErrorFor(response.ErrorCode); err != nil {
			return nil, err
		}
		groups, coverages = append(groups, response.Groups...), append(coverages, &response.UnknownTags)
	}
	if err := adminapi.CheckCoverage(coverages); err != nil {
		return groups, fmt.Errorf("%w; run kaas status on the source", err)
	}
	return groups, nil
}

// selectGroups returns the listed and the imported groups that match the pattern, sorted by name.
func (r *remote) selectGroups(listed []kmsg.ListGroupsResponseGroup, imported []coordinator.GroupImport) []*sourceGroup {
	all := map[groupKey]*sourceGroup{}
	for _, g := range listed {
		key := groupKey{g.Group, g.ProtocolType == "share"}
		all[key] = &sourceGroup{groupKey: key, running: !slices.Contains([]string{"", "Empty", "Dead"}, g.GroupState)}
	}
	for _, g := range imported {
		key := groupKey{g.Group, g.Share}
		all[key] = cmp.Or(all[key], &sourceGroup{groupKey: key, unlisted: true})
		all[key].imported = g.Offsets
	}
	sorted := slices.SortedFunc(maps.Values(all), func(a, b *sourceGroup) int { return cmp.Compare(a.name, b.name) })
	return filter(sorted, func(g *sourceGroup) bool { return g.name != "" && r.groups.MatchString(g.name) })
}

// offsetReader reads the offsets of groups in some topics.
type offsetReader struct {
	*remote

	topics map[string]uuid.UUID // the ids in this cluster
	names  map[uuid.UUID]string // by the ids in the source
	// requireStable makes an offset in an open transaction an error of its group.
	requireStable bool
}

func (r *remote) offsetsIn(rows []*assignment.Topic, requireStable bool) offsetReader {
	reader := offsetReader{r, map[string]uuid.UUID{}, map[uuid.UUID]string{}, requireStable}
	for _, row := range rows {
		reader.topics[row.Name], reader.names[row.Mirror.SourceID] = row.ID, row.Name
	}
	return reader
}

// read sets the offsets or the error of each group.
func (r offsetReader) read(ctx context.Context, groups []*sourceGroup) error {
	var count int
	for chunk := range slices.Chunk(groups, groupsPerRequest) {
		if err := r.readCommitted(ctx, filter(chunk, func(g *sourceGroup) bool { return !g.share })); err != nil {
			return err
		}
		r.readStarts(ctx, filter(chunk, func(g *sourceGroup) bool { return g.share }))
		for _, g := range chunk {
			if count += len(g.offsets); count > maxOffsets {
				return fmt.Errorf("the groups have more than %d offsets; select fewer with kaas mirror alter --groups", maxOffsets)
			}
		}
	}
	return nil
}

func (r offsetReader) readCommitted(ctx context.Context, groups []*sourceGroup) error {
	if len(groups) == 0 {
		return nil
	}
	request := &kmsg.OffsetFetchRequest{RequireStable: r.requireStable}
	for _, g := range groups {
		request.Groups = append(request.Groups, kmsg.OffsetFetchRequestGroup{Group: g.name, MemberEpoch: -1})
	}
	// An error code concerns only the groups that the response lacks.
	response, err := ask[*kmsg.OffsetFetchResponse](ctx, r.remote, request)
	if _, isCode := errors.AsType[*kerr.Error](err); err != nil && (!isCode || response == nil) {
		return fmt.Errorf("read group offsets: %w", err)
	}
	for _, g := range groups {
		i := slices.IndexFunc(response.Groups, func(row kmsg.OffsetFetchResponseGroup) bool { return row.Group == g.name })
		if i < 0 {
			g.err = cmp.Or(err, source.ErrMalformed)
			continue
		}
		g.err = groupError(response.Groups[i].ErrorCode)
		for _, t := range response.Groups[i].Topics {
			name := cmp.Or(t.Topic, r.names[t.TopicID]) // v10 has only ids
			for _, p := range t.Partitions {
				r.add(g, offset.Partition{Topic: name, Partition: p.Partition}, p.Offset, *cmp.Or(p.Metadata, new("")), p.ErrorCode)
			}
		}
	}
	return nil
}

// readStarts reads share groups. It fails only those, because a source may list share groups and
// lack the request.
func (r offsetReader) readStarts(ctx context.Context, groups []*sourceGroup) {
	if len(groups) == 0 {
		return
	}
	request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	for _, g := range groups {
		request.Groups = append(request.Groups, kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: g.name})
	}
	response, err := ask[*kmsg.DescribeShareGroupOffsetsResponse](ctx, r.remote, request)
	response = cmp.Or(response, &kmsg.DescribeShareGroupOffsetsResponse{})
	for _, g := range groups {
		i := slices.IndexFunc(response.Groups, func(row kmsg.DescribeShareGroupOffsetsResponseGroup) bool { return row.GroupID == g.name })
		if i < 0 {
			g.err = fmt.Errorf("request DescribeShareGroupOffsets: %w", cmp.Or(err, source.ErrMalformed))
			continue
		}
		g.err = groupError(response.Groups[i].ErrorCode)
		for _, t := range response.Groups[i].Topics {
			for _, p := range t.Partitions {
				r.add(g, offset.Partition{Topic: t.Topic, Partition: p.Partition}, p.StartOffset, "", p.ErrorCode)
			}
		}
	}
}

func (r offsetReader) add(g *sourceGroup, at offset.Partition, position int64, metadata string, code int16) {
	switch id, wanted := r.topics[at.Topic]; {
	case !wanted || at.Partition < 0:
	case code != 0:
		g.err = source.ErrorFor(code)
	case position >= 0:
		g.offsets = append(g.offsets, coordinator.CommitOffset{Partition: at, TopicID: id, Offset: position, Metadata: metadata})
	case g.share:
		g.unset++
	}
}

// groupError is nil for a group that does not exist, which has no offsets.
func groupError(code int16) error {
	if code == kerr.GroupIDNotFound.Code {
		return nil
	}
	return source.ErrorFor(code)
}
