package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/mirror/mirrorapi"
)

// Promotion selects topics of a mirror to promote.
type Promotion struct {
	Mirror string
	// Topics is empty for all topics.
	Topics        []string
	Force, DryRun bool
	// Warn is called before the wait, while a planned promotion can still be canceled.
	Warn func(text string)
}

func (p Promotion) all() bool { return len(p.Topics) == 0 }

func (p Promotion) cancelCommand() string {
	return strings.Join(slices.Concat([]string{"kaas mirror promote", p.Mirror}, p.Topics, []string{"--cancel"}), " ")
}

func (p Promotion) keys(action string) map[string]string {
	return map[string]string{action: cmp.Or(strings.Join(unique(p.Topics), ","), mirrorapi.All)}
}

func (p Promotion) topics(s *mirrorapi.Status) ([]mirrorapi.Topic, error) {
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
	mirrorapi.PromotedGroups
	// LastKnown is the progress before a forced promotion, and nil for a planned one.
	LastKnown *mirrorapi.Progress `json:"lastKnown,omitempty"`
}

// Promote promotes topics, and waits until they accept writes. Meanwhile it passes those that do not
// to waiting. The promotion goes on if ctx ends.
func (c *Client) Promote(ctx context.Context, p Promotion, waiting func([]mirrorapi.Topic)) ([]PromotedTopic, error) {
	s, err := c.Mirror(ctx, p.Mirror)
	if err != nil {
		return nil, err
	}
	before, err := p.topics(s)
	if err != nil {
		return nil, err
	}
	action := mirrorapi.KeyPromote
	if p.Force {
		action = mirrorapi.KeyForcePromote
	}
	if err := c.setMirror(ctx, p.Mirror, p.keys(action), p.DryRun); err != nil {
		return nil, err
	}
	if slices.Contains(s.Warnings, mirrorapi.WarningNoGroups) {
		p.Warn(mirrorapi.WarningNoGroups)
	}
	after := before
	if !p.DryRun {
		if after, err = c.awaitPromotion(ctx, p, waiting); err != nil {
			return nil, err
		}
	}
	return p.results(before, after), nil
}

func (c *Client) awaitPromotion(ctx context.Context, p Promotion, waiting func([]mirrorapi.Topic)) (topics []mirrorapi.Topic, err error) {
	err = c.WatchMirror(ctx, p.Mirror, mirrorPollInterval, func(s *mirrorapi.Status) (done bool, err error) {
		if topics, err = p.topics(s); err != nil {
			return false, err
		}
		pending := slices.DeleteFunc(slices.Clone(topics), func(t mirrorapi.Topic) bool { return t.State == mirrorapi.Promoted })
		if len(pending) == 0 && (!p.all() || s.State == mirrorapi.Promoted) {
			return true, nil
		}
		if err := p.checkPending(s, pending); err != nil {
			return false, err
		}
		if len(pending) == 0 {
			pending = []mirrorapi.Topic{{Name: s.Name, State: s.State, Note: s.SourceError}}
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
func (p Promotion) checkPending(s *mirrorapi.Status, pending []mirrorapi.Topic) error {
	// A promotion of all topics also waits for those that do not exist here yet.
	underWay := p.Force || p.all() && s.State == mirrorapi.Promoting
	for _, t := range pending {
		if t.State == mirrorapi.Failed && !p.Force {
			return fmt.Errorf("%s has failed and holds up the promotion, which %s ends: %s", t.Name, p.cancelCommand(), t.Note)
		}
		underWay = underWay || t.State == mirrorapi.Promoting
	}
	if !underWay {
		return fmt.Errorf("the promotion was canceled, or the mirror has stopped; see kaas mirror describe %s", p.Mirror)
	}
	return nil
}

func (p Promotion) results(before, after []mirrorapi.Topic) []PromotedTopic {
	earlier := map[string]mirrorapi.Topic{}
	listed := topicNames(after)
	for _, t := range before {
		earlier[t.Name] = t
		// A mirror that is promoted as a whole no longer lists the topics that it could not copy.
		if _, found := slices.BinarySearch(listed, t.Name); !found && (t.State == mirrorapi.Blocked || t.ID == uuid.Nil) {
			t.State = mirrorapi.Blocked
			after = append(after, t)
		}
	}
	results := make([]PromotedTopic, len(after))
	for i, t := range after {
		old, known := earlier[t.Name]
		r := PromotedTopic{Outcome: Outcome{Name: t.Name, Action: Promoted}, Partitions: t.Partitions, Groups: cmp.Or(t.Groups, old.Groups)}
		switch {
		case t.NotCopied():
			r.Action, r.Warnings = Unchanged, []string{t.Name + " is blocked, so the source's records were not copied"}
		case old.State == mirrorapi.Promoted:
			r.Action = Unchanged
		case p.Force && known:
			r.LastKnown = &old.Progress
		case p.Force:
			r.LastKnown = &t.Progress
		default:
			r.PromotedGroups = t.PromotedGroups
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
	return []Outcome{o}, c.setMirror(ctx, p.Mirror, p.keys(mirrorapi.KeyCancelPromote), p.DryRun)
}
