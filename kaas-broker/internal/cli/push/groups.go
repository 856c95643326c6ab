package push

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/groupoffsets"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// aclCommit is what a group needs on the target. It implies Describe.
const aclCommit = "Read on the group"

var errActiveGroup = errors.New("it has members on the target, so its offsets cannot be set: stop them, or leave the group out with --groups")

// group is a group of kaas. Only the goroutine of Run uses it.
type group struct {
	name           string
	share, streams bool
	// active means that it has members on kaas.
	active  bool
	offsets map[*partition]*groupOffset
	// written are the partitions in which this command has set its offset, or would.
	written map[*partition]bool
	err     error
}

// groupOffset is a committed offset, or the start offset of a share group.
type groupOffset struct {
	source   int64
	metadata string
	// target is the translation of source. It is final if the records before source are copied.
	target int64
	final  bool
}

// readGroups updates the groups that have offsets in the selected topics.
func (p *Push) readGroups(ctx context.Context) error {
	listed, err := p.kaas.ListGroups(ctx)
	if err != nil {
		return p.source.explain(err, "Describe on the groups")
	}
	var all []*group
	for _, l := range listed {
		if p.Groups.MatchString(l.Name) {
			g := cmp.Or(p.groups[l.Name], &group{name: l.Name, written: map[*partition]bool{}})
			g.share, g.streams, g.active, all = l.IsShare(), l.IsStreams(), isActive(l), append(all, g)
		}
	}
	if len(all) == 0 && !isPattern(p.Groups, adminapi.DefaultGroups) && !isPattern(p.Groups, "") {
		p.warnf("--groups matches no group: check the pattern, and that the user on kaas has Describe on the groups")
	}
	fetched := p.source.groupOffsets(ctx, all, "Describe on the group")
	groups := map[string]*group{}
	for _, g := range all {
		f := fetched[g.name]
		if isTransient(f.Err) {
			return fmt.Errorf("group %s: %w", g.name, f.Err)
		}
		if g.err = f.Err; p.adoptOffsets(g, f.Fetched) {
			p.changedAt = time.Now()
		}
		if len(g.offsets) > 0 || g.err != nil {
			groups[g.name] = g
		}
	}
	p.groups = groups
	return nil
}

func isActive(g admin.GroupSummary) bool { return g.State != "Empty" && g.State != "Dead" }

func (p *Push) adoptOffsets(g *group, fetched kadm.OffsetResponses) (changed bool) {
	offsets := map[*partition]*groupOffset{}
	fetched.Each(func(o kadm.OffsetResponse) {
		t := p.topics[o.Topic]
		if t == nil || t.gone || t.err != nil || o.At < 0 || o.Partition < 0 || int(o.Partition) >= len(t.partitions) {
			return
		}
		part := t.partitions[o.Partition]
		if offsets[part] = g.offsets[part]; offsets[part] == nil || offsets[part].source != o.At {
			offsets[part], changed = &groupOffset{source: o.At}, true
		}
		offsets[part].metadata = o.Metadata
	})
	g.offsets = offsets
	return changed
}

// groupOffsets has an entry for each group.
func (c *cluster) groupOffsets(ctx context.Context, groups []*group, acl string) kadm.FetchOffsetsResponses {
	names := make([]groupoffsets.Group, len(groups))
	for i, g := range groups {
		names[i] = groupoffsets.Group{Name: g.name, Share: g.share}
	}
	all := kadm.FetchOffsetsResponses{}
	for g, result := range groupoffsets.Read(ctx, c.raw, names, false) {
		fetched := kadm.OffsetResponses{}
		for _, o := range result.Offsets {
			at := kadm.Offset{Topic: o.Topic, TopicID: kadm.TopicID(o.TopicID), Partition: o.Partition, At: o.At, LeaderEpoch: o.LeaderEpoch, Metadata: o.Metadata}
			fetched.Add(kadm.OffsetResponse{Offset: at, Err: o.Err})
		}
		all[g.Name] = kadm.FetchOffsetsResponse{Fetched: fetched, Err: c.explain(cmp.Or(result.Err, fetched.Error()), acl)}
	}
	return all
}

// copyableGroups are the groups whose offsets are known, and of a kind that the target has.
func (p *Push) copyableGroups() (groups []*group) {
	for _, name := range slices.Sorted(maps.Keys(p.groups)) {
		if g := p.groups[name]; g.share && !p.mayShare {
			p.warnf("share group %s is not copied, because the target cannot set the offsets of share groups", name)
		} else if g.err == nil {
			groups = append(groups, g)
		}
	}
	return groups
}

// checkGroups finds the groups whose offsets must change and cannot. It changes nothing.
func (p *Push) checkGroups(ctx context.Context) error {
	listed, err := admin.New(p.target.raw, p.Timeout).ListGroups(ctx)
	if err != nil {
		return p.target.explain(err, "Read on the groups")
	}
	groups, there := p.copyableGroups(), map[string]admin.GroupSummary{}
	for _, l := range listed {
		there[l.Name] = l
	}
	if err := p.checkStreamsGroups(ctx, groups, there); err != nil {
		return err
	}
	fetched := p.target.groupOffsets(ctx, groups, aclCommit)
	for _, g := range groups {
		behind := false
		for part, o := range g.offsets {
			if present, found := fetched[g.name].Fetched.Lookup(part.topic.name, part.source.partition); !found || present.At < o.source {
				behind = true
			}
		}
		switch l, exists := there[g.name]; {
		case fetched[g.name].Err != nil || !behind && (g.share || exists && isActive(l)):
			g.err = fetched[g.name].Err
		case exists && l.IsShare() != g.share:
			g.err = refusef("it is a share group in only one cluster: delete it on the target, or leave it out with --groups")
		case exists && isActive(l):
			g.err = refusalError{errActiveGroup}
		default:
			g.err = cmp.Or(p.mayCommit(ctx, g.name), p.checkMetadata(g))
		}
		if isTransient(g.err) {
			return fmt.Errorf("group %s: %w", g.name, g.err)
		}
	}
	if p.DryRun {
		return p.copyGroups(ctx, false)
	}
	return nil
}

func (p *Push) checkMetadata(g *group) error {
	for _, o := range g.offsets {
		if length := int64(len(utf16.Encode([]rune(o.metadata)))); length > p.maxMetadata {
			return refusef("an offset has metadata of %d characters: raise %s on the target, or leave the group out with --groups", length, maxMetadata)
		}
	}
	return nil
}

// mayCommit sends a heartbeat of no member. It needs the same ACL as a commit, and changes nothing.
func (p *Push) mayCommit(ctx context.Context, group string) error {
	request := kmsg.NewPtrHeartbeatRequest()
	request.Group, request.MemberID = group, absentTopic
	response, err := request.RequestWith(ctx, p.target.raw)
	if err == nil && response.ErrorCode == kerr.GroupAuthorizationFailed.Code {
		err = kerr.GroupAuthorizationFailed
	}
	return p.target.explain(err, aclCommit)
}

// copyGroups raises the offsets on the target, except in a dry run. The error is the first
// transient one. The last call also commits unchanged offsets, which restarts their retention.
func (p *Push) copyGroups(ctx context.Context, last bool) (transient error) {
	groups := p.copyableGroups()
	fetched := p.target.groupOffsets(ctx, groups, aclCommit)
	for _, g := range groups {
		if g.err = fetched[g.name].Err; g.err == nil {
			g.err = p.copyGroup(ctx, g, fetched[g.name].Fetched, last)
		}
		if isTransient(g.err) {
			transient, g.err = cmp.Or(transient, fmt.Errorf("group %s: %w", g.name, g.err)), nil
		} else if g.err != nil {
			p.noticeStop("group "+g.name, g.err)
		}
	}
	return transient
}

func (p *Push) copyGroup(ctx context.Context, g *group, present kadm.OffsetResponses, last bool) error {
	if err := p.translateGroup(ctx, g, present, last); err != nil {
		return err
	}
	var gap error
	commits, changed := kadm.Offsets{}, []*partition{}
	for part, o := range g.offsets {
		old, found := present.Lookup(part.topic.name, part.source.partition)
		switch {
		case o.target < 0:
		case !found || old.At < o.target || old.At == o.target && o.final && old.Metadata != o.metadata:
			commits.Add(kadm.Offset{Topic: part.topic.name, Partition: part.source.partition, At: o.target, LeaderEpoch: -1, Metadata: o.metadata})
			changed = append(changed, part)
		case last && !g.share:
			commits.Add(old.Offset)
		}
		if found && old.At > o.target && o.final && gap == nil && (last || p.DryRun) {
			gap = part.checkAhead(ctx, g.name, old.At, o.target)
		}
	}
	if len(commits) > 0 && !p.DryRun {
		// Members keep unchanged offsets from expiring.
		if err := p.commit(ctx, g, commits); err != nil && (len(changed) > 0 || !errors.Is(err, refusalError{errActiveGroup})) {
			return err
		}
	}
	for _, part := range changed {
		g.written[part] = true
	}
	return gap
}

func (p *Push) translateGroup(ctx context.Context, g *group, present kadm.OffsetResponses, last bool) error {
	var translations errgroup.Group
	translations.SetLimit(maxSearches)
	for part, o := range g.offsets {
		// A dry run translates only to compare, and the target may lack the other partitions.
		if _, found := present.Lookup(part.topic.name, part.source.partition); o.final && !last || !found && p.DryRun {
			continue
		}
		translations.Go(func() (err error) {
			if !o.final {
				err = part.translate(ctx, o)
			}
			if err != nil || !last || part.progress().stopped {
				return err
			}
			// An offset below the log start would make a default client skip to the end.
			start, err := part.target.offset(ctx, replicated, earliest)
			o.target = max(o.target, start)
			return err
		})
	}
	return translations.Wait()
}

func (p *Push) commit(ctx context.Context, g *group, offsets kadm.Offsets) (err error) {
	if g.share {
		var results kadm.AlterShareGroupOffsetsResponses
		results, err = p.target.adm.AlterShareGroupOffsets(ctx, g.name, offsets)
		results.EachError(func(_ string, _ int32, failure error) { err = cmp.Or(err, failure) })
	} else {
		var results kadm.OffsetResponses
		results, err = p.target.adm.CommitOffsets(ctx, g.name, offsets)
		err = cmp.Or(err, results.Error())
	}
	if errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.NonEmptyGroup) || errors.Is(err, kerr.RebalanceInProgress) {
		return refusalError{errActiveGroup}
	}
	return p.target.explain(err, aclCommit)
}
