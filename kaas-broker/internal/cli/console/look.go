package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// answerTime is the timeout for one request to one broker.
const answerTime = 5 * time.Second

// obstacle is why a topic cannot be used, and what to do about it.
type obstacle struct {
	text string
	// lasts means that a broker has refused permanently, so waiting does not help.
	lasts bool
	// missing means that the topic does not exist.
	missing bool
}

func (o *obstacle) Error() string { return o.text }

func obstaclef(format string, args ...any) *obstacle {
	return &obstacle{text: fmt.Sprintf(format, args...)}
}

// look returns what keeps the partitions from being used now, or nil.
func (c *connection) look(ctx context.Context, create bool) *obstacle {
	// A new topic may lack the chosen partition, and would stay behind.
	creates := create && c.partition <= 0
	server, answer, found := c.ask(ctx, c.topic, creates)
	if found != nil {
		return found
	}
	if len(answer.Topics) != 1 {
		return obstaclef("%s returned metadata for %d topics instead of one", server, len(answer.Topics))
	}
	row := answer.Topics[0]
	if err := kerr.ErrorForCode(row.ErrorCode); create && !creates && errors.Is(err, kerr.UnknownTopicOrPartition) {
		return &obstacle{missing: true, text: fmt.Sprintf("there is no topic %s, and --partition %d does not create it: run kaas topics create first", c.topic, c.partition)}
	} else if err != nil {
		return unusable(c.topic, create, err)
	}
	if count := len(row.Partitions); int(c.partition) >= count {
		return &obstacle{text: fmt.Sprintf("topic %s has no partition %d: its %d are counted from 0", c.topic, c.partition, count), lasts: true}
	}
	row.Topic, row.Partitions = &c.topic, slices.DeleteFunc(row.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool {
		return c.partition != AllPartitions && p.Partition != c.partition
	})
	if causes := c.admin().Unavailable(ctx, answer.Brokers, &row); len(causes) > 0 {
		return &obstacle{text: causes[slices.Min(slices.Collect(maps.Keys(causes)))].Error()}
	}
	c.metadata = row
	return nil
}

// ask asks one bootstrap server after the other for the topic. server is the one that has answered.
func (c *connection) ask(ctx context.Context, topic string, create bool) (server string, answer *kmsg.MetadataResponse, found *obstacle) {
	row := kmsg.NewMetadataRequestTopic()
	row.Topic = &topic
	request := kmsg.NewPtrMetadataRequest()
	request.Topics, request.AllowAutoTopicCreation = []kmsg.MetadataRequestTopic{row}, create
	found = &obstacle{lasts: true}
	var failures []string
	advice := ""
	for i, seed := range c.SeedBrokers() {
		ctx, cancel := context.WithTimeout(ctx, answerTime)
		response, err := seed.Request(ctx, request)
		cancel()
		if err == nil {
			return c.cluster.Servers[i], response.(*kmsg.MetadataResponse), nil
		}
		failures = append(failures, fmt.Sprintf("%s (%s)", c.cluster.Servers[i], admin.Reason(err)))
		found.lasts = found.lasts && refuses(err)
		advice = cmp.Or(advice, clientconfig.Advice(err))
	}
	servers := strings.Join(failures, ", ")
	switch {
	case found.lasts:
		found.text = fmt.Sprintf("refused by %s: %s", servers, cmp.Or(advice, "--command-config supplies credentials"))
	case advice != "":
		found.text = fmt.Sprintf("cannot ask the Kafka at %s: %s", servers, advice)
	default:
		found.text = fmt.Sprintf("no Kafka broker answers at %s: start one there, or name another with --bootstrap-server", servers)
	}
	return "", nil, found
}

// refuses reports whether an error is a non-retriable refusal by a broker or a token endpoint.
func refuses(err error) bool {
	if token, is := errors.AsType[*clientconfig.TokenError](err); is {
		return token.Refused
	}
	var refusal *kerr.Error
	return errors.As(err, &refusal) && !refusal.Retriable
}

// allowing is the advice for a user who lacks an ACL.
const allowing = "an administrator can allow it with kaas acls or kaas apply"

// unusable says what to do about a topic for which brokers answer an error.
func unusable(topic string, create bool, err error) *obstacle {
	found := &obstacle{lasts: refuses(err), missing: errors.Is(err, kerr.UnknownTopicOrPartition)}
	switch {
	case errors.Is(err, kerr.UnknownTopicOrPartition) && catalog.IsInternal(topic):
		found.text = fmt.Sprintf("there is no topic %s: the name is reserved for an internal topic of Apache Kafka", topic)
		if topic == catalog.OffsetsTopic {
			found.text += "; kaas writes it only with kaas.offsets.topic.enable=true"
		}
		found.lasts = create // a consumer waits, because Kafka creates the topic on first use
	case errors.Is(err, kerr.UnknownTopicOrPartition) && create:
		found.text = fmt.Sprintf("there is no topic %s, and writing to it does not make it (auto.create.topics.enable=false): make it first, with kaas topics create", topic)
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		found.text = fmt.Sprintf("there is no topic %s: writing makes it, for example kaas produce --topic %s hello", topic, topic)
	case errors.Is(err, kerr.InvalidTopicException):
		found.text = fmt.Sprintf("%q cannot be a topic's name: want up to 249 letters, digits, dots, hyphens and underscores", topic)
	case errors.Is(err, kerr.TopicAuthorizationFailed) && create:
		found.text = fmt.Sprintf("this user may not write to topic %s, or may not create it if there is none: %s (TOPIC_AUTHORIZATION_FAILED)", topic, allowing)
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		found.text = fmt.Sprintf("this user may not read topic %s: %s (TOPIC_AUTHORIZATION_FAILED)", topic, allowing)
	default:
		found.text = fmt.Sprintf("topic %s: %s", topic, err)
	}
	return found
}
