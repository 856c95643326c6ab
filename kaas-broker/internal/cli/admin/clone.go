package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	backoff "github.com/kaas-rs/kaas/kaas-storage/retry"
)

var errNoClones = WithMessage(kerr.UnsupportedVersion, "the active controller cannot clone topics: it is not kaas")

// CloneTopic returns when the clone is complete: first its outcome, and then one for each group. It
// starts again if the active controller changes. The client's timeout bounds each request, and progress
// gets what is being done.
func (c *Client) CloneTopic(ctx context.Context, request adminapi.CloneTopic, progress func(string)) []Outcome {
	request.Request = uuid.NewString()
	warnings := c.NamesakeWarnings(ctx, request.Target)
	state, err := c.awaitClone(ctx, request, progress)
	topic := Outcome{Name: request.Target, Action: Created}
	if err == nil {
		topic.Warnings = append(warnings, denyWarnings(request, state)...)
	}
	if topic.finish(request.DryRun, err); !topic.Done {
		return []Outcome{topic}
	}
	topic.Warnings = append(topic.Warnings, pausedWarning(request.Target, "cloned"))
	topic.Warnings = append(topic.Warnings, damageWarnings(request.Target, state)...)
	outcomes := append([]Outcome{topic}, seededGroups(request.Target, state)...)
	switch others := (Outcome{Name: "groups", Action: Altered}); {
	case state.DeniedGroups > 0:
		return append(outcomes, deniedGroups(state.DeniedGroups))
	case state.GroupsUnknown:
		others.Done, others.Warnings = true, []string{"the offsets are copied, but the active controller has changed, so it is unknown " +
			"whether a group was skipped; check them with kaas groups describe"}
		return append(outcomes, others)
	}
	return outcomes
}

func seededGroups(topic string, state adminapi.CloneState) (outcomes []Outcome) {
	for _, g := range state.Seeded {
		o := Outcome{Name: "group " + g.Group, Action: Altered, Done: g.Error == "", Error: g.Error}
		if o.Done {
			o.Changes = offsetChanges(topic, g)
		}
		outcomes = append(outcomes, o)
	}
	return outcomes
}

func offsetChanges(topic string, g adminapi.GroupOffsets) (changes []Change) {
	for _, at := range g.Offsets {
		changes = append(changes, Change{Key: partitionName(topic, at.Partition), To: text(at.Offset)})
	}
	return changes
}

func pausedWarning(topic, how string) string {
	return fmt.Sprintf("retention and compaction of %s are OFF, or they could delete the %s records; turn them on with: %s",
		topic, how, topicconfig.ResumeCommand(topic))
}

func damageWarnings(topic string, state adminapi.CloneState) (warnings []string) {
	for _, p := range state.Damaged {
		warnings = append(warnings, fmt.Sprintf("partition %s shares a damaged file with its source; see what a repair would lose with: "+
			"kaas repair-partition --dry-run -- %s %d", partitionName(topic, p), topic, p))
	}
	return warnings
}

func denyWarnings(request adminapi.CloneTopic, state adminapi.CloneState) []string {
	if !state.EscapesDeny {
		return nil
	}
	return []string{fmt.Sprintf("an ACL denies access to %s, but does not cover its clone %s; see kaas acls list", request.Source, request.Target)}
}

func deniedGroups(count int) Outcome {
	return Outcome{Name: "groups", Action: Altered, Error: fmt.Sprintf("the client lacks an ACL for Read on %d of them, whose offsets are not copied", count)}
}

func (c *Client) awaitClone(ctx context.Context, request adminapi.CloneTopic, progress func(string)) (state adminapi.CloneState, _ error) {
	request.SeedGroups, request.ReplaceEmpty = request.Groups, true
	controller := &relay{client: c}
	pause := backoff.Backoff{Initial: 10 * time.Millisecond, Max: maxSnapshotPoll}
	for starts := 0; ; {
		var failure error // of a clone that has ended, which a repeat cannot cure
		err := controller.ask(ctx, func(ctx context.Context, broker kmsg.Requestor) (err error) {
			state, err = route.Call(ctx, broker, adminapi.OpCloneTopic, request)
			if state.Ended {
				failure = err
				return nil
			}
			return err
		})
		if err = cmp.Or(unlessKaas(err, errNoClones), failure); err != nil || state.Ended {
			return state, err
		}
		if state.Started {
			if starts++; starts > maxControllerChanges+1 {
				return state, errors.New("the active controller keeps changing; see kaas status")
			}
		}
		progress(state.Activity)
		if err := backoff.Sleep(ctx, pause.Next()); err != nil {
			return state, err
		}
	}
}

func (c *Client) commitOffsets(ctx context.Context, topic string, g adminapi.GroupOffsets) Outcome {
	o := Outcome{Name: "group " + g.Group, Action: Altered, Changes: offsetChanges(topic, g)}
	var offsets kadm.Offsets
	for _, at := range g.Offsets {
		offsets.Add(kadm.Offset{Topic: topic, Partition: at.Partition, At: at.Offset, LeaderEpoch: at.LeaderEpoch, Metadata: string(at.Metadata)})
	}
	commit := c.adm.CommitOffsets
	if g.Share {
		commit = c.alterShareOffsets
	}
	o.finish(false, retry(ctx, func() error {
		responses, err := commit(ctx, g.Group, offsets)
		return cmp.Or(err, responses.Error())
	}, kerr.UnknownTopicOrPartition))
	return o
}
