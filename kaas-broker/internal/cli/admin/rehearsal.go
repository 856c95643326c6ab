package admin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
)

// rehearsalKeep is how long an interrupted rehearsal can be continued.
const rehearsalKeep = 24 * time.Hour

var errTooLate = errors.New("the rehearsal under this prefix began without the topic; end it with --remove, and begin another")

// Rehearsal clones the topics and group offsets of a mirror, or removes those clones.
//
// All clones come from one snapshot. Clones of different instants could give a group an offset whose
// output is missing, which no promotion does. The snapshot exists only while clones are still to be
// made, so a repeat continues with it. The brokers know which topics are clones: no name decides that.
type Rehearsal struct {
	Mirror, Prefix string
	// Topics selects some of the mirror's topics. The default is all.
	Topics []string
	DryRun bool
}

// snapshotName is the same for each repeat.
func (r Rehearsal) snapshotName() string {
	sum := sha256.Sum256([]byte(r.Mirror + " " + r.Prefix))
	return fmt.Sprintf("rehearsal-%x", sum[:8])
}

// clonesIn returns the clones that exist, by name.
func (r Rehearsal) clonesIn(s *adminapi.MirrorStatus) map[string]adminapi.RehearsalClone {
	clones := map[string]adminapi.RehearsalClone{}
	for _, clone := range s.Clones {
		if clone.Prefix == r.Prefix {
			clones[clone.Name] = clone
		}
	}
	return clones
}

// Rehearse makes the clones that are missing, and returns an outcome for each topic and group. The
// client's timeout bounds each request, and progress gets what is being done.
func (c *Client) Rehearse(ctx context.Context, r Rehearsal, progress func(string)) ([]Outcome, error) {
	s, err := c.Mirror(ctx, r.Mirror)
	if err != nil {
		return nil, err
	}
	clones := r.clonesIn(s)
	outcomes, err := r.plan(s, clones)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(outcomes, isCreation) {
		return outcomes, c.dropSnapshot(ctx, r)
	}
	if err := c.checkNamesFree(ctx, r, outcomes, clones); err != nil {
		return nil, err
	}
	instant, err := c.rehearsalInstant(ctx, r, clones, progress)
	if err != nil {
		return nil, err
	}
	groups, complete := map[string]Outcome{}, true
	for i := range outcomes {
		if o := &outcomes[i]; o.Action == Created {
			err := c.rehearseTopic(ctx, r, instant, o, groups, progress)
			o.finish(r.DryRun, err)
			complete = complete && (err == nil || errors.Is(err, errTooLate))
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		outcomes = append(outcomes, groups[name])
	}
	if complete {
		err = c.dropSnapshot(ctx, r)
	}
	return outcomes, err
}

// plan has the action Created for each clone that is missing.
func (r Rehearsal) plan(s *adminapi.MirrorStatus, clones map[string]adminapi.RehearsalClone) (outcomes []Outcome, err error) {
	topics := s.Topics
	if len(r.Topics) > 0 {
		if topics, err = namedTopics(s, r.Topics); err != nil {
			return nil, err
		}
	}
	if len(topics) == 0 {
		return nil, fmt.Errorf("mirror %[1]s has no topics to rehearse with; kaas mirror describe %[1]s says why", r.Mirror)
	}
	for _, t := range topics {
		o := Outcome{Name: r.Prefix + t.Name, Action: Created}
		switch _, cloned := clones[o.Name]; {
		case cloned:
			o.Action = Unchanged
		case t.NotCopied() || t.ID == uuid.Nil:
			o.Action = Unchanged
			o.Error = fmt.Sprintf("the mirror has no copy of %s, so a failover would lack it: %s", t.Name, cmp.Or(t.Note, string(t.State)))
		case t.State != adminapi.StateMirroring && t.State != adminapi.StatePromoted:
			o.warnf("%s is %s, so its clone may lack records of the source", t.Name, t.State)
		}
		outcomes = append(outcomes, o)
	}
	if i := slices.IndexFunc(outcomes, isCreation); i >= 0 && s.OffsetsNote != "" {
		outcomes[i].warnf("the clones may lack groups or their latest offsets, as a forced promotion would now: %s", s.OffsetsNote)
	}
	return outcomes, nil
}

func isCreation(o Outcome) bool { return o.Action == Created }

// checkNamesFree keeps a rehearsal from mixing with the topics and groups of others. It brings clones
// up to date.
func (c *Client) checkNamesFree(ctx context.Context, r Rehearsal, planned []Outcome, clones map[string]adminapi.RehearsalClone) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout())
	defer cancel()
	topics, err := c.adm.ListTopics(ctx)
	if err != nil {
		return err
	}
	groups, err := c.groupsByTopic(ctx)
	if err != nil {
		return fmt.Errorf("list groups: %w", err)
	}
	// An interrupted rehearsal may have completed a clone since the caller has asked.
	s, err := c.Mirror(ctx, r.Mirror)
	if err != nil {
		return err
	}
	maps.Copy(clones, r.clonesIn(s))
	for _, o := range planned {
		if _, cloned := clones[o.Name]; cloned || o.Action != Created {
			continue
		}
		if err := catalog.ValidateName(o.Name); err != nil {
			return fmt.Errorf("%s: %w; choose a shorter --prefix, or name the other topics", o.Name, err)
		}
		if topics.Has(o.Name) {
			return fmt.Errorf("the topic %s exists, and is no clone of this rehearsal; choose another --prefix", o.Name)
		}
	}
	if _, others := r.splitGroups(groups, clones); len(others) > 0 {
		return fmt.Errorf("the group %s has offsets in topics that are no clones of this rehearsal; choose another --prefix", others[0])
	}
	return nil
}

// splitGroups returns the groups with the prefix that have offsets in clones, and those that have
// offsets in other topics.
func (r Rehearsal) splitGroups(byTopic map[string]groupOffsets, clones map[string]adminapi.RehearsalClone) (inClones, inOthers []string) {
	for topic, groups := range byTopic {
		for group := range groups {
			switch _, cloned := clones[topic]; {
			case !strings.HasPrefix(group, r.Prefix):
			case cloned:
				inClones = append(inClones, group)
			default:
				inOthers = append(inOthers, group)
			}
		}
	}
	return unique(inClones), unique(inOthers)
}

// rehearsalInstant returns the Request of the snapshot to clone from. It is uuid.Nil if clones exist
// whose snapshot is gone.
func (c *Client) rehearsalInstant(ctx context.Context, r Rehearsal, clones map[string]adminapi.RehearsalClone, progress func(string)) (uuid.UUID, error) {
	snapshot, err := c.findSnapshot(ctx, r.snapshotName())
	if err == nil && snapshot.Name == "" && len(clones) == 0 {
		snapshot, err = c.takeSnapshot(ctx, r, progress)
	}
	if errors.Is(err, kerr.DuplicateResource) { // an interrupted rehearsal had started it
		snapshot, err = c.findSnapshot(ctx, r.snapshotName())
	}
	if err != nil {
		return uuid.Nil, fmt.Errorf("take a snapshot of the mirror: %w", err)
	}
	instant, _ := uuid.Parse(snapshot.Request)
	for _, clone := range clones {
		if clone.Snapshot != instant {
			return uuid.Nil, nil
		}
	}
	return instant, nil
}

func (c *Client) takeSnapshot(ctx context.Context, r Rehearsal, progress func(string)) (adminapi.Snapshot, error) {
	create := adminapi.CreateSnapshot{Request: uuid.NewString(), Keep: rehearsalKeep}
	if r.DryRun {
		return adminapi.Snapshot{Request: create.Request}, c.changeSnapshot(ctx, adminapi.SnapshotChange{Name: r.snapshotName(), Create: &create, DryRun: true})
	}
	return c.CreateSnapshot(ctx, r.snapshotName(), create, progress)
}

// findSnapshot returns the zero value for an unknown name.
func (c *Client) findSnapshot(ctx context.Context, name string) (adminapi.Snapshot, error) {
	list, err := c.Snapshots(ctx, adminapi.SnapshotQuery{})
	if i := slices.IndexFunc(list.Snapshots, func(s adminapi.Snapshot) bool { return s.Name == name }); i >= 0 {
		return list.Snapshots[i], err
	}
	return adminapi.Snapshot{}, err
}

// dropSnapshot also cancels the creation of the snapshot.
func (c *Client) dropSnapshot(ctx context.Context, r Rehearsal) error {
	err := c.changeSnapshot(ctx, adminapi.SnapshotChange{Name: r.snapshotName(), Delete: &adminapi.DeleteSnapshot{}, DryRun: r.DryRun})
	if err != nil && !errors.Is(err, kerr.ResourceNotFound) {
		return fmt.Errorf("delete the snapshot %s: %w", r.snapshotName(), err)
	}
	return nil
}

// rehearseTopic makes the clone that an outcome names, and adds its offsets to the outcomes of groups.
func (c *Client) rehearseTopic(ctx context.Context, r Rehearsal, instant uuid.UUID, o *Outcome, groups map[string]Outcome, progress func(string)) error {
	if instant == uuid.Nil {
		return errTooLate
	}
	if r.DryRun {
		return nil
	}
	request := adminapi.CloneTopic{
		Request: uuid.NewString(), Source: strings.TrimPrefix(o.Name, r.Prefix), Target: o.Name, Snapshot: r.snapshotName(), Groups: true,
		Rehearsal: &adminapi.Rehearsal{Mirror: r.Mirror, Prefix: r.Prefix, Snapshot: instant},
	}
	state, err := c.awaitClone(ctx, request, func(activity string) { progress(o.Name + ": " + activity) })
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return errTooLate
	}
	if err != nil {
		return err
	}
	o.Warnings = slices.Concat(o.Warnings, denyWarnings(request, state), damageWarnings(o.Name, state))
	for _, g := range seededGroups(o.Name, state) {
		earlier := groups[g.Name]
		g.Action, g.Done = Created, g.Done || earlier.Done
		g.Changes, g.Error = append(earlier.Changes, g.Changes...), cmp.Or(earlier.Error, g.Error)
		groups[g.Name] = g
	}
	if state.DeniedGroups > 0 {
		denied := deniedGroups(state.DeniedGroups)
		denied.Name += " of " + o.Name
		groups[denied.Name] = denied
	}
	return nil
}
