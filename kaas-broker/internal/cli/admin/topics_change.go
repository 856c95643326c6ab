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
	var kept []string
	for name, response := range responses {
		if spec.IfNotExists && errors.Is(response.Err, kerr.TopicAlreadyExists) {
			kept = append(kept, name)
		}
	}
	unapplied := c.unappliedWarnings(ctx, kept, spec)
	outcomes := make([]Outcome, len(names))
	for i, name := range names {
		o := Outcome{Name: name, Action: Created}
		response, err := responses.On(name, nil)
		err = cmp.Or(err, WithMessage(response.Err, response.ErrMessage))
		if spec.IfNotExists && errors.Is(err, kerr.TopicAlreadyExists) {
			o.Action, o.Warnings, err = Unchanged, unapplied[name], nil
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

// unappliedWarnings names the parts of spec in which existing topics differ. Without the ACLs to
// look, nothing is known to differ.
func (c *Client) unappliedWarnings(ctx context.Context, names []string, spec NewTopic) map[string][]string {
	differing := map[string][]string{}
	if spec.Partitions > 0 && len(names) > 0 {
		found, _ := c.lookUp(ctx, names)
		for _, t := range foundTopics(found) {
			if len(t.Partitions) != int(spec.Partitions) {
				differing[t.Name] = []string{keyPartitions}
			}
		}
	}
	if len(spec.Config) > 0 {
		for r, d := range c.describeConfigs(ctx, topicResources(names), slices.Collect(maps.Keys(spec.Config))) {
			for _, s := range d.settings {
				if s.Value != nil && *s.Value != spec.Config[s.Key] {
					differing[r.name] = append(differing[r.name], s.Key)
				}
			}
		}
	}
	warnings := make(map[string][]string, len(differing))
	for name, keys := range differing {
		warnings[name] = []string{fmt.Sprintf("%s exists, and keeps its other values of %s; kaas topics alter changes them", name, strings.Join(keys, ", "))}
	}
	return warnings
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
	var growing []string
	for _, t := range foundTopics(topics) {
		edits[t.Name] = edit
		if edit.grows(t) {
			growing = append(growing, t.Name)
		}
	}
	warnings := c.LossWarnings(ctx, edits)
	refusals := c.setPartitions(ctx, growing, edit.Partitions, true)
	for i := range topics {
		topics[i].err = cmp.Or(topics[i].err, refusals[topics[i].Name])
	}
	configured := c.editConfigs(ctx, topicResources(namesOfTopics(foundTopics(topics))), edit.ConfigEdit, dryRun)
	if !dryRun { // last, because it cannot be undone
		growing = slices.DeleteFunc(growing, func(name string) bool { return refusals[name] != nil || configured[TopicResource(name)].Error != "" })
		refusals = c.setPartitions(ctx, growing, edit.Partitions, false)
	}
	outcomes := make([]Outcome, len(topics))
	for i, t := range topics {
		o := configured[TopicResource(t.Name)]
		switch {
		case t.err != nil:
			o.Action, o.Error = Altered, t.err.Error()
		case o.Error != "" || !edit.grows(&t.Topic):
		case refusals[t.Name] != nil:
			o.Action, o.Error = Altered, "add partitions: "+refusals[t.Name].Error()
		default:
			o.Action = Altered
			o.Changes = append(o.Changes, Change{Key: keyPartitions, From: text(len(t.Partitions)), To: text(edit.Partitions)})
			o.finish(dryRun, nil)
		}
		o.Name = t.Name
		if o.Error == "" || o.Done {
			o.Warnings = warnings[t.Name]
		}
		outcomes[i] = o
	}
	return outcomes, nil
}

func (e TopicEdit) grows(t *Topic) bool {
	return e.Partitions != 0 && e.Partitions != len(t.Partitions)
}

// setPartitions returns the refusals by topic.
func (c *Client) setPartitions(ctx context.Context, topics []string, total int, validateOnly bool) map[string]error {
	update := c.adm.UpdatePartitions
	if validateOnly {
		update = c.adm.ValidateUpdatePartitions
	}
	refusals := map[string]error{}
	for _, batch := range Batches(topics, func(string) int { return total }) {
		responses, failure := update(ctx, total, batch...)
		for _, topic := range batch {
			response, err := responses.On(topic, nil)
			refusals[topic] = cmp.Or(failure, err, WithMessage(response.Err, response.ErrMessage))
		}
	}
	return refusals
}
