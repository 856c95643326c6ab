package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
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
			o.Action, o.Warnings, err = Unchanged, c.unappliedWarnings(ctx, name, spec), nil
		} else {
			o.Warnings = NewTopicWarnings(name, spec.Config)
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
			outcomes[i].warnf("the replication factor adds no copies: kaas stores each partition once, and relies on the volume for durability")
		}
	}
	return outcomes, nil
}

// unappliedWarnings names the parts of spec in which an existing topic differs.
func (c *Client) unappliedWarnings(ctx context.Context, name string, spec NewTopic) []string {
	var differing []string
	if spec.Partitions > 0 {
		if t, err := c.topicWith(ctx, name, nil); err == nil && len(t.Partitions) != int(spec.Partitions) {
			differing = append(differing, keyPartitions)
		}
	}
	if keys := slices.Sorted(maps.Keys(spec.Config)); len(keys) > 0 {
		settings, _ := c.settings(ctx, TopicResource(name), keys...) // without the ACL, nothing is known to differ
		for _, s := range settings {
			if s.Value != nil && *s.Value != spec.Config[s.Key] {
				differing = append(differing, s.Key)
			}
		}
	}
	if len(differing) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s exists, and keeps its other values of %s; kaas topics alter changes them", name, strings.Join(differing, ", "))}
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
	edits := map[string]TopicEdit{}
	for _, t := range topics {
		if t.err == nil {
			edits[t.Name] = edit
		}
	}
	warnings := c.LossWarnings(ctx, edits)
	outcomes := make([]Outcome, len(topics))
	for i := range topics {
		o := c.alterTopic(ctx, &topics[i], edit, dryRun)
		if o.Error == "" || o.Done {
			o.Warnings = warnings[o.Name]
		}
		outcomes[i] = o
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
	o := c.editConfig(ctx, TopicResource(t.Name), edit.ConfigEdit, dryRun)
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
