package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

var errNoImports = errors.New("the active controller cannot restore topics from a backup: it is not kaas")

// In this file, the client's timeout bounds each request, and a request outlasts a change of the
// active controller.

// CheckImport is the dry run of an import's creation.
func (c *Client) CheckImport(ctx context.Context, name string, request adminapi.NewImport) error {
	create := &adminapi.CreateSnapshot{Request: uuid.NewString(), Import: &request}
	return c.changeSnapshot(ctx, adminapi.SnapshotChange{Name: name, Create: create, DryRun: true})
}

// DeleteImport removes an import, or cancels its creation. An unknown name is no error.
func (c *Client) DeleteImport(ctx context.Context, name string) error {
	if err := c.changeSnapshot(ctx, adminapi.SnapshotChange{Name: name, Delete: &adminapi.DeleteSnapshot{}}); !errors.Is(err, kerr.ResourceNotFound) {
		return err
	}
	return nil
}

// CheckImportedTopic checks the client's ACLs, and whether the topic can be created. It needs no
// import.
func (c *Client) CheckImportedTopic(ctx context.Context, request adminapi.CloneTopic) error {
	request.Request, request.DryRun = uuid.NewString(), true
	_, err := c.awaitClone(ctx, request, func(string) {})
	if errors.Is(err, kerr.ResourceNotFound) { // it has looked for a snapshot
		return errNoImports
	}
	return err
}

// RestoreImported makes a topic from an import. It returns the topic's outcome, and then one for
// each group. The error means that the topic is not known to exist.
func (c *Client) RestoreImported(ctx context.Context, request adminapi.CloneTopic, progress func(string)) ([]Outcome, error) {
	request.Request = uuid.NewString()
	warnings := c.NamesakeWarnings(ctx, request.Target)
	state, err := c.awaitClone(ctx, request, progress)
	if err != nil {
		return nil, err
	}
	topic := Outcome{Name: request.Target, Action: Restored, Done: true, Warnings: append(warnings, denyWarnings(request, state)...)}
	topic.Warnings = append(topic.Warnings, pausedWarning(request.Target, "restored"))
	for _, p := range state.Damaged {
		topic.Warnings = append(topic.Warnings, fmt.Sprintf("partition %s was damaged before its backup; see what a repair would lose with: "+
			"kaas repair-partition --dry-run -- %s %d", partitionName(request.Target, p), request.Target, p))
	}
	if state.GroupsUnknown { // consumers may have committed since, so only missing offsets are set
		filled, err := c.RestoreGroups(ctx, request, progress)
		if err != nil {
			return []Outcome{topic, {Name: "groups", Action: Altered, Error: fmt.Sprintf("%v; %s", err, groupsOnlyAdvice)}}, nil
		}
		return append([]Outcome{topic}, filled[1:]...), nil
	}
	return append([]Outcome{topic}, c.restoreGroups(ctx, request.Target, state, nil, progress)...), nil
}

const groupsOnlyAdvice = "repeat the command with --groups-only"

// RestoreGroups gives groups the offsets of an import, in those partitions of an existing topic
// where they have none.
func (c *Client) RestoreGroups(ctx context.Context, request adminapi.CloneTopic, progress func(string)) ([]Outcome, error) {
	state, err := c.importedGroups(ctx, request, progress)
	if err != nil {
		return nil, err
	}
	existing, err := c.ExistingTopic(ctx, request.Target)
	if err != nil {
		return nil, err
	}
	outcomes := c.restoreGroups(ctx, request.Target, state, existing, progress)
	return append([]Outcome{{Name: request.Target, Action: Unchanged}}, outcomes...), nil
}

// ExistingTopic describes one topic with its offsets.
func (c *Client) ExistingTopic(ctx context.Context, name string) (*Topic, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(c.timeoutMillis)*time.Millisecond)
	defer cancel()
	found, err := c.lookUp(ctx, []string{name})
	if err != nil || len(found) != 1 {
		return nil, cmp.Or(err, ErrNoAnswer)
	}
	if found[0].err == nil {
		c.addOffsets(ctx, &found[0].Topic)
	}
	return &found[0].Topic, found[0].err
}

// EpochEnds returns, for each partition, the offset at which a leader epoch ends. That is -1 if the
// partition has not reached the epoch.
func (c *Client) EpochEnds(ctx context.Context, topic string, epochs map[int32]int32) (map[int32]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(c.timeoutMillis)*time.Millisecond)
	defer cancel()
	ends := map[int32]int64{}
	return ends, retry(ctx, func() error {
		answers, err := c.adm.OffsetForLeaderEpoch(ctx, kadm.OffsetForLeaderEpochRequest{topic: epochs})
		for partition, answer := range answers[topic] {
			ends[partition], err = answer.EndOffset, cmp.Or(err, answer.Err)
		}
		return err
	}, kerr.UnknownTopicOrPartition)
}

func (c *Client) importedGroups(ctx context.Context, request adminapi.CloneTopic, progress func(string)) (adminapi.CloneState, error) {
	request.Request, request.Groups, request.Import = uuid.NewString(), true, &adminapi.ImportedTopic{GroupsOnly: true}
	return c.awaitClone(ctx, request, progress)
}

// restoreGroups sets all offsets in a topic that it has just restored, and only missing ones in an
// existing one.
func (c *Client) restoreGroups(ctx context.Context, topic string, state adminapi.CloneState, existing *Topic, progress func(string)) []Outcome {
	outcomes := seededGroups(topic, state)
	for i := range outcomes {
		if outcomes[i].Error != "" {
			outcomes[i].Error += "; to set its offsets, " + groupsOnlyAdvice
		}
	}
	for i, g := range state.Groups {
		progress(fmt.Sprintf("committing offsets, %d of %d groups left", len(state.Groups)-i, len(state.Groups)))
		outcomes = append(outcomes, c.restoreGroup(ctx, topic, g, existing))
	}
	if state.DeniedGroups > 0 {
		outcomes = append(outcomes, deniedGroups(state.DeniedGroups))
	}
	return outcomes
}

func (c *Client) restoreGroup(ctx context.Context, topic string, g adminapi.GroupOffsets, existing *Topic) Outcome {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(c.timeoutMillis)*time.Millisecond)
	defer cancel()
	o := Outcome{Name: "group " + g.Group, Action: Altered}
	described, committed, err := c.group(ctx, g.Group)
	if err == nil && existing != nil {
		g.Offsets = slices.DeleteFunc(slices.Clone(g.Offsets), func(at adminapi.CommittedOffset) bool {
			current, found := committed.Lookup(topic, at.Partition)
			if found = found && current.At >= 0; found && current.At != at.Offset {
				o.Warnings = append(o.Warnings, fmt.Sprintf("group %q keeps its offset %d in %s, where the backup has %d; kaas groups reset-offsets changes it",
					g.Group, current.At, partitionName(topic, at.Partition), at.Offset))
			}
			return found
		})
		if len(g.Offsets) == 0 {
			o.Action = Unchanged
			return o
		}
		if err := checkWithin(existing, g.Offsets); err != nil {
			o.finish(false, err)
			return o
		}
	}
	switch {
	case err != nil:
	case g.Share:
		err = c.checkMayBeShare(ctx, &described)
	case described.share != nil:
		err = errors.New("it is a share group now, and a consumer group in the backup; delete it first")
	}
	if o.finish(false, cmp.Or(err, checkInactive(&described))); o.Error == "" {
		warnings := o.Warnings
		o = c.commitOffsets(ctx, topic, g)
		o.Warnings = warnings
	}
	if o.Error != "" {
		o.Error += "; to set its offsets, " + groupsOnlyAdvice
	}
	return o
}

// checkWithin refuses offsets that would make a group skip the topic's next records.
func checkWithin(t *Topic, offsets []adminapi.CommittedOffset) error {
	for _, at := range offsets {
		switch name := partitionName(t.Name, at.Partition); {
		case int(at.Partition) >= len(t.Partitions):
			return fmt.Errorf("there is no partition %s, so the topic is not the backup's", name)
		case t.Partitions[at.Partition].Error != "":
			return fmt.Errorf("%s: %s", name, t.Partitions[at.Partition].Error)
		case at.Offset > t.Partitions[at.Partition].EndOffset:
			return fmt.Errorf("its offset %d is above the end of %s, so the topic lacks the backup's records", at.Offset, name)
		}
	}
	return nil
}
