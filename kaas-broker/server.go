package broker

import (
	"slices"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/clusterview"
	"github.com/kaas-rs/kaas/kaas-broker/internal/keystore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/throttle"
	"github.com/kaas-rs/kaas/kaas-controller/office"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// describeCluster is the key of the request that the broker asks itself.
const describeCluster = 60

// protocol describes the Kafka server: its listeners, its limits and what it answers.
func (b *Broker) protocol() protocol.Config {
	deps := api.Deps{
		Catalog:      b.catalog,
		Partitions:   b.partitions,
		Topics:       b.throttle.Topics(b.changesOfTopics(), b.catalog),
		Policies:     b.policies,
		Groups:       throttle.Groups(b.groups),
		Transactions: throttle.Transactions(b.groups),
		ProducerIDs:  b.producerIDs,
		Authorizer:   b.authorizer(),

		FetchQuota:    b.throttle,
		Verifications: b.meters.verifications,
		Reasons:       b.meters.reasons,
		Traffic:       b.traffic,
		Levels:        b.levels,
		Broker:        api.Identity{ClusterID: b.ClusterID(), NodeID: b.config.BrokerID},
		Cluster:       b.view(),
		Office:        b.administration(),
		Format:        b.format,
		Volumes:       b.stores.Volumes,
		Moves:         b.partitions,
		Leaderless:    b.partitions.Prefer,
		Targets:       b.targets(),
		Config:        b.config,
		Tripwires:     b.tripwires,
		Logger:        b.log,
	}
	handlers := api.New(deps)
	routes := handlers.Table()
	b.throttle.Wrap(routes)
	if b.member != nil {
		routes = b.member.route(routes)
	}
	table := routes.APIs()
	if wrap := b.options.WrapAPI; wrap != nil {
		for i := range table {
			table[i] = wrap(table[i])
		}
	}
	describes := func(row protocol.API) bool { return row.Key == describeCluster }
	b.describe = table[slices.IndexFunc(table, describes)].Start
	c := protocol.Config{APIs: table, Limits: limits(b.config.Network), Quotas: b.throttle, Logger: b.log, MeterProvider: b.options.MeterProvider, ErrorName: errorName}
	for _, l := range b.config.Listeners {
		served := listener(l)
		served.Mechanisms, served.FailureDelay = b.logins.mechanisms[l.Name], b.config.Network.FailedLoginDelay
		served.Open = b.addresses.open(l.Name)
		c.Listeners = append(c.Listeners, served)
	}
	c.TracerProvider, c.CurrentFeatures = b.options.TracerProvider, handlers.Features
	return c
}

// errorName is Kafka's name of an error code.
func errorName(code int16) string {
	if code == kerr.NotLeaderForPartition.Code {
		return "NOT_LEADER_OR_FOLLOWER" // kerr has the name from before Kafka 2.6
	}
	return kerr.TypedErrorForCode(code).Message
}

// changesOfTopics is who makes topics.
func (b *Broker) changesOfTopics() api.Topics {
	if b.member != nil {
		return clusterTopics{b.topics, b.member}
	}
	return b.topics
}

// view is the cluster as clients are told of it.
func (b *Broker) view() api.Cluster {
	if m := b.member; m != nil {
		return clusterview.New(clusterview.Options{
			Node: b.config.BrokerID, Advertised: b.advertised, Assignment: m.placement.Current,
			Own: func(topic uuid.UUID, partition int32) (int32, bool) {
				return b.partitions.Own(office.Key{Topic: topic, Partition: partition})
			},
		})
	}
	self := api.Broker{NodeID: b.config.BrokerID, Rack: b.config.Rack, Advertised: b.advertised}
	return api.NewSingleBroker(self, b.partitions, b.groups)
}

func listener(l config.Listener) protocol.Listener {
	p := protocol.Listener{
		Name:           l.Name,
		Address:        l.Address(),
		MaxConnections: l.MaxConnections,
		ConnectionRate: float64(l.MaxConnectionCreationRate),
	}
	if l.TLS != nil {
		p.TLS = &protocol.TLSConfig{
			CertFile:     l.TLS.CertFile,
			KeyFile:      l.TLS.KeyFile,
			ClientCAFile: l.TLS.ClientCAFile,
			ClientAuth:   clientAuth(l.TLS.ClientAuth),
			MinVersion:   l.TLS.MinVersion,
			MaxVersion:   l.TLS.MaxVersion,
			Decoder:      keystore.Settings(l.TLS.Stores),
		}
	}
	if l.Names != nil {
		p.Principal = l.Names.Principal
	}
	if l.SASL != nil {
		p.MaxSession = l.SASL.MaxSession
	}
	return p
}

func clientAuth(c config.ClientAuth) protocol.ClientAuth {
	switch c {
	case config.ClientAuthRequired:
		return protocol.ClientAuthRequired
	case config.ClientAuthRequested:
		return protocol.ClientAuthRequested
	default:
		return protocol.ClientAuthNone
	}
}

func limits(n config.Network) protocol.Limits {
	l := protocol.Limits{
		MaxConnections:               n.MaxConnections,
		MaxConnectionsPerIP:          n.MaxConnectionsPerIP,
		MaxConnectionsPerIPOverrides: n.MaxConnectionsPerIPByHost,
		ConnectionRate:               float64(n.MaxConnectionCreationRate),
		MaxIdle:                      n.MaxIdle,
		MaxRequestBytes:              n.MaxRequestBytes,
		MaxUnauthenticatedBytes:      n.MaxLoginBytes,
		SendBufferBytes:              max(n.SendBufferBytes, 0),
	}
	if n.MaxConnectionsPerIP == 0 {
		l.MaxConnectionsPerIP = -1 // Kafka's 0: only addresses with an override of their own
	}
	if n.MaxQueuedBytes > 0 {
		l.TotalInFlightBytes = n.MaxQueuedBytes
	}
	return l
}
