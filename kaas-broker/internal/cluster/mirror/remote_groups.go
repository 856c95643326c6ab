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
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/groupoffsets"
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
		err := r.readChunk(ctx, chunk)
		if awaitRedial(ctx, err) {
			err = r.readChunk(ctx, chunk)
		}
		if err != nil {
			return fmt.Errorf("read group offsets: %w", err)
		}
		for _, g := range chunk {
			count += len(g.offsets)
			if count > maxOffsets {
				return fmt.Errorf("the groups have more than %d offsets; select fewer with kaas mirror alter --groups", maxOffsets)
			}
		}
	}
	return nil
}

// readChunk fails only the group for an error code, and for any error of a share group: a source
// may list those and lack the request.
func (r offsetReader) readChunk(ctx context.Context, groups []*sourceGroup) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	names := make([]groupoffsets.Group, len(groups))
	for i, g := range groups {
		names[i] = groupoffsets.Group{Name: g.name, Share: g.share}
	}
	results := groupoffsets.Read(ctx, r.client, names, r.requireStable)
	for i, g := range groups {
		result := results[names[i]]
		if _, isCode := errors.AsType[*kerr.Error](result.Err); result.Err != nil && !isCode && !g.share {
			return result.Err
		}
		g.offsets, g.unset, g.err = nil, 0, source.Explain(result.Err)
		for _, o := range result.Offsets {
			r.add(g, o)
		}
	}
	return nil
}

func (r offsetReader) add(g *sourceGroup, o groupoffsets.Offset) {
	at := offset.Partition{Topic: cmp.Or(o.Topic, r.names[o.TopicID]), Partition: o.Partition}
	switch id, wanted := r.topics[at.Topic]; {
	case !wanted || at.Partition < 0:
	case o.Err != nil:
		g.err = source.Explain(o.Err)
	case o.At >= 0:
		g.offsets = append(g.offsets, coordinator.CommitOffset{Partition: at, TopicID: id, Offset: o.At, Metadata: o.Metadata})
	case g.share:
		g.unset++
	}
}
