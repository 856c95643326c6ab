package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/groupoffsets"
)

// NewTopic says how topics are created. -1 stands for the broker's default.
type NewTopic struct {
	Partitions  int32
	Replicas    int16
	Config      map[string]string
	IfNotExists bool
}

// CreateTopics creates topics. In a dry run the controller only validates them.
func (c *Client) CreateTopics(ctx context.Context, names []string, spec NewTopic, dryRun bool) ([]Outcome, error) {
	create := c.adm.CreateTopics
	if dryRun {
		create = c.adm.ValidateCreateTopics
	}
	config := make(map[string]*string, len(spec.Config))
	for key, value := range spec.Config {
		config[key] = &value
	}
	names = unique(names)
	responses, err := create(ctx, spec.Partitions, spec.Replicas, config, names...)
	if err != nil {
		return nil, fmt.Errorf("create topics: %w", err)
	}
	outcomes := make([]Outcome, len(names))
	for i, name := range names {
		o := Outcome{Name: name, Action: Created}
		response, err := responses.On(name, nil)
		err = cmp.Or(err, WithMessage(response.Err, response.ErrMessage))
		if spec.IfNotExists && errors.Is(err, kerr.TopicAlreadyExists) {
			o.Action, err = Unchanged, nil
		} else {
			if partitions := max(response.NumPartitions, spec.Partitions); partitions > 0 {
				o.Changes = append(o.Changes, Change{Key: keyPartitions, To: text(partitions)})
			}
			for _, key := range slices.Sorted(maps.Keys(config)) {
				o.Changes = append(o.Changes, Change{Key: key, To: config[key]})
			}
		}
		o.finish(dryRun, err)
		outcomes[i] = o
	}
	if i := slices.IndexFunc(outcomes, func(o Outcome) bool { return o.Action == Created && o.Error == "" }); i >= 0 && spec.Replicas > 1 {
		if _, err := c.FormatLevel(ctx); err == nil { // it is not Apache Kafka
			outcomes[i].Warnings = []string{"the replication factor adds no copies: kaas stores each partition once, and relies on the volume for durability"}
		}
	}
	return outcomes, nil
}

const keyPartitions, keyRecords = "partitions", "records"

// TopicEdit is a change of existing topics.
type TopicEdit struct {
	ConfigEdit

	// Partitions is the new total; 0 leaves it as it is.
	Partitions int
}

// AlterTopics changes topics. Nothing of a topic changes unless the controller accepts both its
// settings and its partitions.
func (c *Client) AlterTopics(ctx context.Context, names []string, edit TopicEdit, dryRun bool) ([]Outcome, error) {
	topics, err := c.lookUp(ctx, names)
	if err != nil {
		return nil, err
	}
	outcomes := make([]Outcome, len(topics))
	for i := range topics {
		outcomes[i] = c.alterTopic(ctx, &topics[i], edit, dryRun)
	}
	return outcomes, nil
}

func (c *Client) alterTopic(ctx context.Context, t *lookedUp, edit TopicEdit, dryRun bool) Outcome {
	err := t.err
	grows := edit.Partitions != 0 && edit.Partitions != len(t.Partitions)
	if err == nil && grows {
		err = c.setPartitions(ctx, t.Name, edit.Partitions, true)
	}
	if err != nil {
		return Outcome{Name: t.Name, Action: Altered, Error: err.Error()}
	}
	o := c.AlterConfig(ctx, TopicResource(t.Name), edit.ConfigEdit, dryRun)
	o.Name = t.Name
	if o.Error != "" || !grows {
		return o
	}
	o.Action = Altered
	if !dryRun { // last, because it cannot be undone
		if err := c.setPartitions(ctx, t.Name, edit.Partitions, false); err != nil {
			o.Error = "add partitions: " + err.Error()
			return o
		}
	}
	o.Changes = append(o.Changes, Change{Key: keyPartitions, From: text(len(t.Partitions)), To: text(edit.Partitions)})
	o.finish(dryRun, nil)
	return o
}

func (c *Client) setPartitions(ctx context.Context, topic string, total int, validateOnly bool) error {
	update := c.adm.UpdatePartitions
	if validateOnly {
		update = c.adm.ValidateUpdatePartitions
	}
	responses, err := update(ctx, total, topic)
	if err != nil {
		return err
	}
	response, err := responses.On(topic, nil)
	return cmp.Or(err, WithMessage(response.Err, response.ErrMessage))
}

// DeleteTopics deletes topics with their records. A dry run checks each deletion, counts the
// records, and names the groups that lose offsets.
func (c *Client) DeleteTopics(ctx context.Context, names []string, ifExists, dryRun bool) ([]Outcome, error) {
	topics, err := c.lookUp(ctx, names)
	if err != nil {
		return nil, err
	}
	if !dryRun {
		if err := c.deleteTopics(ctx, topics); err != nil {
			return nil, fmt.Errorf("delete topics: %w", err)
		}
	}
	readers := sync.OnceValues(func() (map[string][]string, error) { return c.groupsByTopic(ctx) })
	outcomes := make([]Outcome, len(topics))
	for i, t := range topics {
		o := Outcome{Name: t.Name, Action: Deleted}
		switch {
		case ifExists && errors.Is(t.err, kerr.UnknownTopicOrPartition):
			o.Action, t.err = Unchanged, nil
		case dryRun && t.err == nil:
			if t.err = c.mayDeleteTopic(ctx, t.Name); t.err != nil {
				break
			}
			o.Changes = c.contents(ctx, &t.Topic)
			groups, err := readers()
			for _, group := range groups[t.Name] {
				o.Changes = append(o.Changes, Change{Key: "offsets of group", From: &group})
			}
			if err != nil {
				o.Warnings = []string{fmt.Sprintf("more groups may lose their offsets in %s: %v", t.Name, err)}
			}
		}
		o.finish(dryRun, t.err)
		outcomes[i] = o
	}
	return outcomes, nil
}

// deleteTopics records each answer in its topic. It also sends the topics that were not found: the
// controller may know a new topic before the broker that was asked does.
func (c *Client) deleteTopics(ctx context.Context, topics []lookedUp) error {
	names := make([]string, len(topics))
	for i := range topics {
		names[i] = topics[i].Name
	}
	responses, err := c.adm.DeleteTopics(ctx, names...)
	if err != nil {
		return err
	}
	for i := range topics {
		t := &topics[i]
		response, answered := responses[t.Name]
		if !answered {
			t.err = ErrNoAnswer
		} else if response.Err == nil || !errors.Is(t.err, response.Err) { // else keep the suggestion
			t.err = WithMessage(response.Err, response.ErrMessage)
		}
	}
	return nil
}

// groupsByTopic names the groups with offsets in each topic, of those that the client may describe.
// After an error some are missing.
func (c *Client) groupsByTopic(ctx context.Context) (map[string][]string, error) {
	ctx, cancel := context.WithTimeout(ctx, c.sideTimeout())
	defer cancel()
	groups, failure := c.ListGroups(ctx)
	names := make([]groupoffsets.Group, len(groups))
	for i, g := range groups {
		names[i] = groupoffsets.Group{Name: g.Name, Share: g.IsShare()}
	}
	byTopic := map[string][]string{}
	for g, result := range groupoffsets.Read(ctx, c.raw, names, false) {
		failure = cmp.Or(failure, result.Err)
		for _, o := range result.Offsets {
			byTopic[o.Topic] = append(byTopic[o.Topic], g.Name)
		}
	}
	for topic, repeated := range byTopic {
		byTopic[topic] = unique(repeated)
	}
	return byTopic, failure
}

// contents says what the deletion of a topic removes. Records are counted by their offsets, which
// is too high after compaction and with transaction markers.
func (c *Client) contents(ctx context.Context, t *Topic) []Change {
	changes := []Change{{Key: keyPartitions, From: text(len(t.Partitions))}}
	c.addOffsets(ctx, t)
	var offsets int64
	for _, p := range t.Partitions {
		if p.Error != "" {
			return changes
		}
		offsets += p.EndOffset - p.StartOffset
	}
	return append(changes, Change{Key: keyRecords, From: text(offsets)})
}
