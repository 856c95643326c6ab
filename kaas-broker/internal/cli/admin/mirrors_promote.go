package admin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// Promotion selects topics of a mirror to promote.
type Promotion struct {
	Mirror string
	// Topics is empty for all topics.
	Topics        []string
	Force, DryRun bool
	// ExcludeTopics and ExcludeGroups are regular expressions, or empty.
	ExcludeTopics, ExcludeGroups string
	// Warn gets the findings of a check, before the promotion starts.
	Warn func(adminapi.Finding)
}

func (p Promotion) all() bool { return len(p.Topics) == 0 }

func (p Promotion) cancelCommand() string {
	return strings.Join(slices.Concat([]string{"kaas mirror promote", p.Mirror}, p.Topics, []string{"--cancel"}), " ")
}

func (p Promotion) keys(action string) map[string]string {
	keys := map[string]string{
		action:                           cmp.Or(strings.Join(unique(p.Topics), ","), adminapi.AllTopics),
		adminapi.KeyPromoteExcludeTopics: p.ExcludeTopics, adminapi.KeyPromoteExcludeGroups: p.ExcludeGroups,
	}
	maps.DeleteFunc(keys, func(_, value string) bool { return value == "" })
	return keys
}

// excludes is false for all topics if the pattern is invalid, which the broker refuses.
func (p Promotion) excludes() func(adminapi.MirrorTopic) bool {
	pattern, err := adminapi.CompilePattern(p.ExcludeTopics)
	return func(t adminapi.MirrorTopic) bool {
		return err == nil && t.State != adminapi.StatePromoted && pattern.MatchString(t.Name)
	}
}

func (p Promotion) topics(s *adminapi.MirrorStatus) ([]adminapi.MirrorTopic, error) {
	if p.all() {
		return s.Topics, nil
	}
	return namedTopics(s, p.Topics)
}

// PromotedTopic is the result of a promotion for one topic.
type PromotedTopic struct {
	Outcome
	Partitions int `json:"partitions"`
	Groups     int `json:"groups"`
	adminapi.PromotedGroups
	// Unverified means that only offsets were compared, because the source has no topic ids.
	Unverified bool `json:"unverified,omitzero"`
	// LastKnown is the progress before a forced promotion, and nil for a planned one.
	LastKnown *adminapi.Progress `json:"lastKnown,omitempty"`
}

// Promote promotes topics, and waits until they accept writes. Meanwhile it passes those that do not
// to waiting. The promotion goes on if ctx ends.
func (c *Client) Promote(ctx context.Context, p Promotion, waiting func([]adminapi.MirrorTopic)) ([]PromotedTopic, error) {
	s, err := c.Mirror(ctx, p.Mirror)
	if err != nil {
		return nil, err
	}
	before, err := p.topics(s)
	if err != nil {
		return nil, err
	}
	action := adminapi.KeyPromote
	if p.Force {
		action = adminapi.KeyForcePromote
	}
	for _, f := range c.findings(ctx, s, action == adminapi.KeyForcePromote) {
		p.Warn(f)
	}
	if err := c.setMirror(ctx, p.Mirror, p.keys(action), p.DryRun); err != nil {
		return nil, err
	}
	after := before
	if !p.DryRun {
		if after, err = c.awaitPromotion(ctx, p, waiting); err != nil {
			return nil, err
		}
	}
	return p.results(before, after), nil
}

func (c *Client) awaitPromotion(ctx context.Context, p Promotion, waiting func([]adminapi.MirrorTopic)) (topics []adminapi.MirrorTopic, err error) {
	err = c.WatchMirror(ctx, p.Mirror, mirrorPollInterval, func(s *adminapi.MirrorStatus) (done bool, err error) {
		if topics, err = p.topics(s); err != nil {
			return false, err
		}
		pending := slices.DeleteFunc(slices.Clone(topics), func(t adminapi.MirrorTopic) bool { return t.State == adminapi.StatePromoted || p.all() && t.Excluded })
		if len(pending) == 0 && (!p.all() || s.State == adminapi.StatePromoted) {
			return true, nil
		}
		if err := p.checkPending(s, pending); err != nil {
			return false, err
		}
		if len(pending) == 0 {
			pending = []adminapi.MirrorTopic{{Name: s.Name, State: s.State, Note: s.SourceError}}
		}
		waiting(pending)
		return false, nil
	})
	if err != nil && ctx.Err() != nil {
		return nil, fmt.Errorf("stopped waiting, but the promotion goes on: kaas mirror describe %s shows it, and %s ends it", p.Mirror, p.cancelCommand())
	}
	return topics, err
}

// checkPending fails if waiting for these topics is of no use.
func (p Promotion) checkPending(s *adminapi.MirrorStatus, pending []adminapi.MirrorTopic) error {
	// A promotion of all topics also waits for those that do not exist here yet.
	underWay := p.Force || p.all() && s.State == adminapi.StatePromoting
	for _, t := range pending {
		if t.State == adminapi.StateFailed && !p.Force {
			return fmt.Errorf("%s has failed and holds up the promotion, which %s ends: %s", t.Name, p.cancelCommand(), t.Note)
		}
		underWay = underWay || t.State == adminapi.StatePromoting
	}
	if !underWay {
		return fmt.Errorf("the promotion was canceled, or the mirror has stopped; see kaas mirror describe %s", p.Mirror)
	}
	return nil
}

func (p Promotion) results(before, after []adminapi.MirrorTopic) []PromotedTopic {
	earlier := map[string]adminapi.MirrorTopic{}
	listed := topicNames(after)
	for _, t := range before {
		earlier[t.Name] = t
		// A mirror that is promoted as a whole no longer lists the topics that it could not copy.
		if _, found := slices.BinarySearch(listed, t.Name); !found && (t.State == adminapi.StateBlocked || t.ID == uuid.Nil) {
			t.State = adminapi.StateBlocked
			after = append(after, t)
		}
	}
	results, excludes := make([]PromotedTopic, len(after)), p.excludes()
	for i, t := range after {
		old, known := earlier[t.Name]
		r := PromotedTopic{Outcome: Outcome{Name: t.Name, Action: Promoted}, Partitions: t.Partitions, Groups: t.Groups}
		switch {
		case t.NotCopied():
			r.Action, r.Warnings = Unchanged, []string{t.Name + " is blocked, so the source's records were not copied"}
		case excludes(t), !p.DryRun && t.Excluded:
			r.Action, r.Warnings = Unchanged, []string{t.Name + " is excluded and stays read-only; delete it here, or keep it with kaas mirror promote --force"}
		case old.State == adminapi.StatePromoted:
			r.Action = Unchanged
		case p.Force && known:
			r.LastKnown = &old.Progress
		case p.Force || t.Forced: // it is new, or another client has forced it during the wait
			r.LastKnown = new(adminapi.UnknownProgress())
		default:
			r.PromotedGroups, r.Unverified = t.PromotedGroups, t.NoSourceID
		}
		if r.LastKnown != nil && r.LastKnown.LagRecords > 0 {
			r.warnf("%s lacks at least %s of the source", t.Name, Counted(r.LastKnown.LagRecords, "record"))
		} else if r.LastKnown != nil {
			r.warnf("%s lacks the records that the source has received since the last copy, if any", t.Name)
		}
		if t.CleanupPaused {
			r.warnf("retention and compaction of %s are OFF; read the records that you need, and confirm with: %s", t.Name, topicconfig.ResumeCommand(t.Name))
		}
		if t.MissingPartitions > 0 {
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s lacks %d of the source's partitions, with all their records", t.Name, t.MissingPartitions))
		}
		r.finish(p.DryRun, nil)
		results[i] = r
	}
	return results
}

// CancelPromotion ends a planned promotion. Its topics go on following the source.
func (c *Client) CancelPromotion(ctx context.Context, p Promotion) ([]Outcome, error) {
	o := Outcome{Name: "promotion of " + cmp.Or(strings.Join(unique(p.Topics), ", "), "all topics"), Action: Canceled, Done: !p.DryRun}
	return []Outcome{o}, c.setMirror(ctx, p.Mirror, p.keys(adminapi.KeyCancelPromote), p.DryRun)
}
