package deadletter

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// refusalError is why records are dropped. It lasts until someone changes a setting or a topic.
type refusalError string

func (r refusalError) Error() string { return string(r) }

const (
	errUnset    refusalError = groupconfig.DeadLetterTopic + " was removed while the records waited"
	errOwnTopic refusalError = "the records are from that topic itself, and their letters would be delivered again without end"
	errTeam     refusalError = "the group and the topic must belong to the same team, or both to none"
	errMissing  refusalError = "the topic does not exist; create it with " + topicconfig.DeadLetters + "=true"
	errDisabled refusalError = "the topic lacks " + topicconfig.DeadLetters + "=true"
	errMirror   refusalError = "the topic is a read-only mirror; promote it"
	errNoKey    refusalError = "the topic is compacted, and the letters have no key"
)

var errTeamsUnknown = errors.New("this broker has not read the teams yet")

// destination returns the topic for the letters. An error is a refusalError, or worth a retry.
func (w *Writer) destination(ctx context.Context, r *Request) (*catalog.Topic, error) {
	if err := w.checkName(r); err != nil {
		return nil, err
	}
	topic, err := w.find(r.Settings.Topic)
	if err == nil {
		return topic, nil
	}
	// A record must not be dropped because this broker has yet to hear of a change.
	if err := w.options.Refresh(ctx); err != nil {
		return nil, fmt.Errorf("ask the active controller about the topic: %w", err)
	}
	topic, err = w.find(r.Settings.Topic)
	if errors.Is(err, errMissing) && r.Settings.Create {
		return w.create(ctx, r)
	}
	return topic, err
}

// checkName stands in for the ACLs, which do not apply to a broker's own records.
func (w *Writer) checkName(r *Request) error {
	name := r.Settings.Topic
	switch err := catalog.ValidateName(name); {
	case name == "":
		return errUnset
	case err != nil:
		return refusalError(err.Error())
	case name == r.Source.Topic:
		return errOwnTopic
	}
	if limitOf := w.options.TopicLimit; limitOf != nil {
		switch team := limitOf(r.Group); {
		case team.Prefix == "" && team.Unread:
			return errTeamsUnknown
		case team.Prefix != limitOf(name).Prefix:
			return errTeam
		case team.Prefix != "":
			return nil
		}
	}
	if !strings.HasPrefix(name, r.Settings.Prefix) {
		return refusalError(fmt.Sprintf("its name must begin with %q (errors.deadletterqueue.topic.name.prefix)", r.Settings.Prefix))
	}
	return nil
}

func (w *Writer) find(name string) (*catalog.Topic, error) {
	switch topic, known := w.options.Catalog.Snapshot().ByName(name); {
	case !known:
		return nil, errMissing
	case !topic.Effective.DeadLetters:
		return nil, errDisabled
	case topic.Mirror.State == assignment.Following:
		return nil, errMirror
	default:
		return topic, nil
	}
}

func (w *Writer) create(ctx context.Context, r *Request) (*catalog.Topic, error) {
	made := w.options.CreateTopics(metastore.Automatically(ctx), []metastore.NewTopic{{
		Name: r.Settings.Topic, Partitions: w.options.Partitions,
		Config: map[string]string{topicconfig.DeadLetters: "true", "message.timestamp.type": "CreateTime"},
	}}, false)[0]
	if made.Err == nil {
		w.options.Logger.Info().Str("group", r.Group).Str("topic", r.Settings.Topic).Msg("dead-letter topic was created")
		return w.find(r.Settings.Topic)
	}
	err := fmt.Errorf("the topic cannot be created: %w", made.Err)
	// The active controller's errors arrive as Kafka's, unless it is this broker.
	for _, lasting := range []error{
		metastore.ErrPartitionLimit, metastore.ErrInvalidConfig, metastore.ErrInvalidPartitions, catalog.ErrInvalidName,
		kerr.PolicyViolation, kerr.InvalidConfig, kerr.InvalidPartitions, kerr.InvalidTopicException,
	} {
		if errors.Is(err, lasting) {
			return nil, refusalError(err.Error())
		}
	}
	return nil, err
}
