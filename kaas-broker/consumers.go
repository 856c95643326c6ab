package broker

import (
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// consumerConfig configures the groups of the consumer protocol.
func (b *Broker) consumerConfig() consumer.Config {
	c := b.config.Values.ConsumerGroups()
	settings := groupconfig.NewResolver(b.config.Values, b.config.BrokerID, b.policies.Current)
	return consumer.Config{
		MaxSize:              c.MaxSize,
		Assignors:            c.Assignors(),
		DisableUpgrade:       !c.Upgrade,
		DisableDowngrade:     !c.Downgrade,
		RegexRefreshInterval: c.RegexRefreshInterval,
		Settings:             func(group string) consumer.Settings { return consumer.Settings(settings.Of(group)) },
		Topics:               api.ConsumerTopics(b.catalog),
	}
}

// shareGroupConfig configures the members of share groups.
func (b *Broker) shareGroupConfig() share.Config {
	settings := groupconfig.NewResolver(b.config.Values, b.config.BrokerID, b.policies.Current)
	return share.Config{
		MaxSize: b.config.Values.ShareGroups().MaxSize,
		Settings: func(group string) share.Settings {
			s := settings.Share(group)
			return share.Settings{SessionTimeout: s.SessionTimeout, HeartbeatInterval: s.HeartbeatInterval}
		},
	}
}

// streamsGroupConfig configures streams groups.
func (b *Broker) streamsGroupConfig() streams.Config {
	settings := groupconfig.NewResolver(b.config.Values, b.config.BrokerID, b.policies.Current)
	return streams.Config{
		MaxSize: b.config.Values.StreamsGroups().MaxSize,
		Settings: func(group string) streams.Settings {
			s := settings.Streams(group)
			return streams.Settings{
				SessionTimeout: s.SessionTimeout, HeartbeatInterval: s.HeartbeatInterval, AssignmentInterval: s.AssignmentInterval,
				InitialDelay: s.InitialDelay, Standbys: s.Standbys, TaskOffsetInterval: s.TaskOffsetInterval,
				AcceptableRecoveryLag: s.RecoveryLag, RackAwareTags: s.RackAwareTags,
			}
		},
	}
}
