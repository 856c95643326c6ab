package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// mirrorPollInterval is the time between two reads of a status that a command waits for.
const mirrorPollInterval = 250 * time.Millisecond

var errNoMirrors = errors.New("this cluster has no mirrors: it is not kaas; --bootstrap-server must name the kaas that holds the copy")

// Mirrors returns the status of one mirror, or of all if the name is empty.
// topics are those of adminapi.MirrorQuery.
func (c *Client) Mirrors(ctx context.Context, name string, topics ...string) ([]adminapi.MirrorStatus, error) {
	all, err := Call(ctx, c, adminapi.OpDescribeMirrors, adminapi.MirrorQuery{Name: name, Topics: topics})
	if err == nil && name != "" && len(all) != 1 {
		err = ErrNoAnswer
	}
	return append([]adminapi.MirrorStatus{}, all...), unlessKaas(err, errNoMirrors)
}

// Mirror returns the status of a mirror. The name must not be empty.
func (c *Client) Mirror(ctx context.Context, name string, topics ...string) (*adminapi.MirrorStatus, error) {
	all, err := c.Mirrors(ctx, name, topics...)
	if err != nil {
		return nil, err
	}
	return &all[0], nil
}

// MirrorNames lists the names of all mirrors.
func (c *Client) MirrorNames(ctx context.Context) ([]string, error) {
	all, err := c.Mirrors(ctx, "")
	names := make([]string, len(all))
	for i := range all {
		names[i] = all[i].Name
	}
	return names, err
}

// MirrorTopicNames lists the topics of a mirror.
func (c *Client) MirrorTopicNames(ctx context.Context, name string) (names []string, err error) {
	all, err := c.Mirrors(ctx, name)
	for i := range all {
		names = append(names, topicNames(all[i].Topics)...)
	}
	return names, err
}

func topicNames(topics []adminapi.MirrorTopic) []string {
	names := make([]string, len(topics))
	for i := range topics {
		names[i] = topics[i].Name
	}
	return names
}

// namedTopics returns these topics of a mirror, and fails if it lacks one.
func namedTopics(s *adminapi.MirrorStatus, names []string) (topics []adminapi.MirrorTopic, err error) {
	known := topicNames(s.Topics)
	for _, name := range unique(names) {
		i, found := slices.BinarySearch(known, name)
		if !found {
			return nil, fmt.Errorf("mirror %s has no topic %s%s; kaas mirror describe %[1]s lists its topics", s.Name, name, didYouMean(name, known))
		}
		topics = append(topics, s.Topics[i])
	}
	return topics, nil
}

// WatchMirror passes the status of a mirror to see at each interval, until see is done or fails.
func (c *Client) WatchMirror(ctx context.Context, name string, interval time.Duration, see func(*adminapi.MirrorStatus) (done bool, err error)) error {
	for {
		status, err := c.Mirror(ctx, name)
		if err != nil {
			return err
		}
		if done, err := see(status); done || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(interval):
		}
	}
}

func (c *Client) setMirror(ctx context.Context, name string, keys map[string]string, dryRun bool) error {
	_, err := Call(ctx, c, adminapi.OpChangeMirror, adminapi.MirrorChange{Name: name, Keys: keys, DryRun: dryRun})
	return unlessKaas(err, errNoMirrors)
}

// NewMirror is the result of CreateMirror.
type NewMirror struct {
	Outcome
	// Status is nil in a dry run, and if the source's topics have not been listed in time.
	Status *adminapi.MirrorStatus `json:"status,omitempty"`
	// Findings are those of CheckMirror, if there is a Status.
	Findings []adminapi.Finding `json:"findings,omitempty"`
}

// CreateMirror creates a mirror with options of package adminapi, and waits for its topics.
func (c *Client) CreateMirror(ctx context.Context, name string, options map[string]string, dryRun bool) ([]NewMirror, error) {
	// A cluster without mirrors must not receive the source's credentials: it may log the request.
	if _, err := c.Mirrors(ctx, ""); err != nil {
		return nil, err
	}
	keys := maps.Clone(options)
	keys[adminapi.KeyCreate] = "true"
	if err := c.setMirror(ctx, name, keys, dryRun); err != nil {
		return nil, err
	}
	created := NewMirror{Outcome: Outcome{Name: name, Action: Created, Done: !dryRun}}
	if dryRun {
		return []NewMirror{created}, nil
	}
	err := c.WatchMirror(ctx, name, mirrorPollInterval, func(s *adminapi.MirrorStatus) (bool, error) {
		if created.Warnings, created.Error = s.Warnings, s.SourceError; s.Synced {
			created.Status = s
		}
		return s.Synced || s.SourceError != "" || s.State == adminapi.StatePaused, nil
	})
	if err != nil {
		created.Warnings = append(created.Warnings, "its topics are still being created; see kaas mirror describe "+name)
	} else if created.Status != nil {
		created.Findings = c.findings(ctx, created.Status, false)
	}
	return []NewMirror{created}, nil
}

// MirrorOptions returns the options of a mirror that can be read, by their keys.
func MirrorOptions(s *adminapi.MirrorStatus) map[string]string {
	return map[string]string{
		adminapi.KeyTopics: s.TopicPattern, adminapi.KeyExcludeTopics: s.ExcludeTopicPattern, adminapi.KeyGroups: s.GroupPattern,
		adminapi.KeyMaxBytesPerSecond: strconv.FormatInt(s.MaxBytesPerSecond, 10), adminapi.KeyFollowACLs: strconv.FormatBool(s.FollowACLs),
	}
}

// ChangeMirror sets keys of package adminapi, and reports that as the action.
func (c *Client) ChangeMirror(ctx context.Context, name string, action Action, keys map[string]string, dryRun bool) ([]Outcome, error) {
	s, err := c.Mirror(ctx, name)
	if err != nil {
		return nil, err
	}
	before := MirrorOptions(s)
	o := Outcome{Name: name, Action: action}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if old, shown := before[key]; shown && old != keys[key] {
			o.Changes = append(o.Changes, Change{key, &old, new(keys[key])})
		} else if key == adminapi.KeySource {
			o.Changes = append(o.Changes, Change{Key: key, To: new(Hidden)})
		}
	}
	if action == Altered && len(o.Changes) == 0 {
		o.Action = Unchanged
	}
	o.finish(dryRun, c.setMirror(ctx, name, keys, dryRun))
	return []Outcome{o}, nil
}

// ResyncTopics soft-deletes topics, and has the mirror copy them again.
func (c *Client) ResyncTopics(ctx context.Context, name string, names []string, dryRun bool) ([]Outcome, error) {
	var filter []string
	if len(names) <= maxFilterTopics {
		filter = names
	}
	s, err := c.Mirror(ctx, name, filter...)
	if err != nil {
		return nil, err
	}
	topics, err := namedTopics(s, names)
	if err != nil {
		return nil, err
	}
	counting, cancel := withPartOf(ctx, checkTimeout)
	defer cancel()
	ids, outcomes := make([]string, len(topics)), make([]Outcome, len(topics))
	for i, t := range topics {
		if t.ID == uuid.Nil {
			return nil, fmt.Errorf("there is no topic %s here to replace: %s", t.Name, cmp.Or(t.Note, string(t.State)))
		}
		ids[i], outcomes[i] = t.ID.String(), Outcome{Name: t.Name, Action: Resynced, Done: !dryRun}
		contents := c.takeStock(counting, t.Name)
		if !contents.isEmpty() {
			outcomes[i].warnf("the resync soft-deletes %s, of which only those that the source has come back", contents.all())
		}
		if dryRun {
			outcomes[i].Changes = contents.removal()
		}
	}
	return outcomes, c.setMirror(ctx, name, map[string]string{adminapi.KeyResync: strings.Join(ids, ",")}, dryRun)
}

// ResyncEmpty is ResyncTopics for the blocked topics without records, which the controller selects.
func (c *Client) ResyncEmpty(ctx context.Context, name string, dryRun bool) ([]Outcome, error) {
	before, err := c.Mirror(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := c.setMirror(ctx, name, map[string]string{adminapi.KeyResync: adminapi.EmptyTopics}, dryRun); err != nil {
		return nil, err
	}
	if dryRun {
		return c.planResyncEmpty(ctx, before), nil
	}
	after, err := c.Mirror(ctx, name)
	if err != nil {
		return nil, err
	}
	blocked := map[string]uuid.UUID{}
	for _, t := range before.Topics {
		if t.State == adminapi.StateBlocked {
			blocked[t.Name] = t.ID
		}
	}
	var outcomes []Outcome
	for _, t := range after.Topics {
		if id, was := blocked[t.Name]; was && id != t.ID {
			outcomes = append(outcomes, Outcome{Name: t.Name, Action: Resynced, Done: true})
		}
	}
	return orNoneEmpty(name, outcomes), nil
}

// planResyncEmpty names the topics that the controller would select.
func (c *Client) planResyncEmpty(ctx context.Context, s *adminapi.MirrorStatus) (outcomes []Outcome) {
	for _, t := range s.Topics {
		if t.State != adminapi.StateBlocked || t.ID == uuid.Nil {
			continue
		}
		contents := c.takeStock(ctx, t.Name)
		o := Outcome{Name: t.Name, Action: Resynced, Changes: contents.removal()}
		switch {
		case contents.err != nil:
			o.warnf("%s is replaced only if it is empty, and its records cannot be counted", t.Name)
		case contents.records > 0:
			continue
		}
		outcomes = append(outcomes, o)
	}
	return orNoneEmpty(s.Name, outcomes)
}

func orNoneEmpty(mirror string, outcomes []Outcome) []Outcome {
	if len(outcomes) == 0 {
		return []Outcome{{Name: mirror, Action: Unchanged, Warnings: []string{"no blocked topic is empty; name the topics to replace"}}}
	}
	return outcomes
}
