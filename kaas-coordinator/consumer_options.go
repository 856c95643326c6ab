package coordinator

import (
	"cmp"
	"context"
	"iter"
	"math"
	"runtime"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// Kafka's defaults, for consumer, share and streams groups.
const (
	defaultSessionTimeout    = 45 * time.Second
	defaultHeartbeatInterval = 5 * time.Second
)

// consumers is what the consumer, share and streams groups of all slots have in common.
type consumers struct {
	config    consumergroup.Config
	shares    share.Config
	streams   streams.Config
	features  func() Features
	topicGone func(context.Context, uuid.UUID) (bool, error)
	turns     chan struct{} // bounds the CPUs that match regular expressions
}

func newConsumers(o Options) *consumers {
	c := o.Consumers
	c.MaxSize = cmp.Or(c.MaxSize, math.MaxInt32)
	c.RegexRefreshInterval = cmp.Or(c.RegexRefreshInterval, 10*time.Minute)
	if len(c.Assignors) == 0 {
		c.Assignors = []string{"uniform", "range"}
	}
	c.Settings = func(id string) consumer.Settings {
		s := consumer.Settings{AssignmentInterval: time.Second}
		if o.Consumers.Settings != nil {
			s = o.Consumers.Settings(id)
		}
		s.SessionTimeout = cmp.Or(s.SessionTimeout, defaultSessionTimeout)
		s.HeartbeatInterval = cmp.Or(s.HeartbeatInterval, defaultHeartbeatInterval)
		return s
	}
	if c.Topics == nil {
		c.Topics = func() consumer.Topics { return noTopics{} }
	}
	if c.Racks == nil {
		c.Racks = func() *consumer.Racks { return nil }
	}
	return &consumers{
		config:   consumergroup.Config{Config: c, MaxClassicSize: cmp.Or(o.Groups.MaxSize, math.MaxInt32)},
		shares:   shareDefaults(o.Shares),
		streams:  streamsDefaults(o.Streams),
		features: o.Features, topicGone: o.TopicGone, turns: make(chan struct{}, max(runtime.GOMAXPROCS(0)/2, 1)),
	}
}

func shareDefaults(c share.Config) share.Config {
	c.MaxSize = cmp.Or(c.MaxSize, 200)
	settings := c.Settings
	c.Settings = func(id string) (s share.Settings) {
		if settings != nil {
			s = settings(id)
		}
		s.SessionTimeout = cmp.Or(s.SessionTimeout, defaultSessionTimeout)
		s.HeartbeatInterval = cmp.Or(s.HeartbeatInterval, defaultHeartbeatInterval)
		return s
	}
	return c
}

func streamsDefaults(c streams.Config) streams.Config {
	c.MaxSize = cmp.Or(c.MaxSize, math.MaxInt32)
	settings := c.Settings
	c.Settings = func(id string) streams.Settings {
		s := streams.Settings{AssignmentInterval: time.Second, InitialDelay: 3 * time.Second, AcceptableRecoveryLag: 10_000}
		if settings != nil {
			s = settings(id)
		}
		s.SessionTimeout = cmp.Or(s.SessionTimeout, defaultSessionTimeout)
		s.HeartbeatInterval = cmp.Or(s.HeartbeatInterval, defaultHeartbeatInterval)
		s.TaskOffsetInterval = cmp.Or(s.TaskOffsetInterval, time.Minute)
		return s
	}
	return c
}

func (c *consumers) enabled() bool { return c.features().ConsumerGroups }

type noTopics struct{}

func (noTopics) Lookup(string) (uuid.UUID, int32, bool) { return uuid.Nil, 0, false }
func (noTopics) Name(uuid.UUID) (string, bool)          { return "", false }
func (noTopics) Names() iter.Seq[string]                { return func(func(string) bool) {} }
