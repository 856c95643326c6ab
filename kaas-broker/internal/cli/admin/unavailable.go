package admin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

const (
	// reachTimeout is how long a broker has to accept a connection and answer. Only a client can see
	// a network between clients and a broker that fails for seconds at a time. kaas status has already
	// waited for promptTimeout, and both together must notice an outage of five seconds.
	reachTimeout = 3 * time.Second
	// causeTimeout bounds the search for a cause, because a broker may be frozen.
	causeTimeout = time.Second
)

// Unavailable returns the cause for each partition of a topic that clients cannot use now. A cause
// that may pass by itself is a LEADER_NOT_AVAILABLE.
func (c *Client) Unavailable(ctx context.Context, brokers []kmsg.MetadataResponseBroker, t *kmsg.MetadataResponseTopic) map[int32]error {
	reported := sync.OnceValue(func() []declare.Problem {
		ctx, cancel := context.WithTimeout(ctx, causeTimeout)
		defer cancel()
		return c.Problems(ctx)
	})
	unreachable := map[int32]error{}
	for _, b := range brokers {
		if slices.ContainsFunc(t.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader == b.NodeID }) {
			unreachable[b.NodeID] = c.reach(ctx, b)
		}
	}
	causes := map[int32]error{}
	for _, p := range t.Partitions {
		if p.Leader < 0 {
			causes[p.Partition] = leaderless(reported(), *t.Topic, p.Partition)
		} else if err := unreachable[p.Leader]; err != nil {
			causes[p.Partition] = err
		}
	}
	return causes
}

func leaderless(reported []declare.Problem, topic string, partition int32) error {
	for _, p := range reported {
		if p.Kind == declare.PartitionDamaged && p.Offline && p.Topic == topic && p.Partition == partition {
			return errors.New(strings.TrimSuffix(p.Message, "."))
		}
	}
	return WithMessage(kerr.LeaderNotAvailable,
		fmt.Sprintf("partition %d of topic %s has no leader; if that lasts, kaas status says why", partition, topic))
}

// Explain names an unreachable broker as the cause of a failed dial or of a timeout.
func (c *Client) Explain(ctx context.Context, err error) error {
	timedOut := errors.Is(err, context.DeadlineExceeded)
	if !timedOut && !isDial(err) {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), causeTimeout)
	defer cancel()
	switch cause := c.firstUnreachable(ctx); {
	case cause == nil:
		return err
	case timedOut:
		return fmt.Errorf("%w; %w", err, cause)
	default:
		return cause
	}
}

// Request implements kmsg.Requestor, with the errors of Explain.
func (c *Client) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	response, err := c.raw.Request(ctx, request)
	return response, c.Explain(ctx, err)
}

// firstUnreachable returns why a listed broker cannot be reached, or nil if it finds none in time.
func (c *Client) firstUnreachable(ctx context.Context) error {
	request := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}} // nil would mean all
	cluster, failed := request.RequestWith(ctx, c.raw.SeedBrokers()[0])
	for i := 0; failed == nil && i < len(cluster.Brokers); i++ {
		if cause := c.reach(ctx, cluster.Brokers[i]); cause != nil && ctx.Err() == nil {
			return cause
		}
	}
	return nil
}

func isDial(err error) bool {
	failure, is := errors.AsType[*net.OpError](err)
	return is && failure.Op == "dial"
}

// reach connects to a broker at its advertised address, and returns an *unreachableError or nil.
func (c *Client) reach(ctx context.Context, b kmsg.MetadataResponseBroker) error {
	reaching, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	err := route.Ping(reaching, c.raw.Broker(int(b.NodeID)))
	if err == nil {
		return nil
	}
	c.raw.ForceMetadataRefresh() // it may have another address by now
	return &unreachableError{broker: b, reason: Reason(err), running: route.Running(ctx, c.raw, b.NodeID)}
}

// unreachableError blames a broker's address only if the broker is known to run: a cluster also lists
// a killed broker until it is fenced.
type unreachableError struct {
	broker  kmsg.MetadataResponseBroker
	reason  string
	running bool
}

func (e *unreachableError) Error() string {
	cause := "it has stopped, or is cut off"
	if e.running {
		cause = "it is running, so check the network and its --advertised-listeners (advertised.listeners of Apache Kafka)"
	}
	return fmt.Sprintf("broker %d does not answer at %s (%s): %s", e.broker.NodeID, address(e.broker.Host, e.broker.Port), e.reason, cause)
}

// Unwrap makes the error transient if a failover will end it.
func (e *unreachableError) Unwrap() error {
	if e.running {
		return nil
	}
	return kerr.LeaderNotAvailable
}

// Reason shortens the error of a connection, for a message that already names the address.
func Reason(err error) string {
	var failure *net.OpError
	switch {
	case errors.As(err, &failure) && failure.Op == "dial":
		return failure.Err.Error()
	case errors.Is(err, context.DeadlineExceeded):
		return "no answer"
	default:
		return err.Error()
	}
}
