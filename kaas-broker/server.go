package broker

import (
	"cmp"
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/listeners"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/streamsapps"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/throttle"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/commitguard"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/observe"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// openServer creates the Kafka server, and hands it the bound sockets.
func (b *Broker) openServer(context.Context) (err error) {
	if b.authentication, err = access.NewAuthentication(b.config.Listeners, b.policies, b.log); err != nil {
		return err
	}
	b.openShares()
	b.repairer = &commitguard.Repairer{Guard: b.commitGuard(), Logger: b.log}
	b.streamsApps = streamsapps.New()
	handlers := api.New(b.handlerDeps())
	b.appender.handlers.Store(handlers)
	operations, err := admin.New(b.operationDeps(handlers))
	if err != nil {
		return err
	}
	routes := handlers.Table()
	operations.Mount(routes)
	b.apis = b.servedAPIs(routes)
	c := protocol.Config{
		APIs: b.apis, CurrentFeatures: handlers.Features, Identity: &protocol.Identity{ClusterID: handlers.Broker.ClusterID, NodeID: handlers.Broker.NodeID},
		Limits: b.serverLimits(), ConnectionMemory: func() int64 { return b.memory.Limit(limits.Connections) },
		Quotas: b.throttle, AuthenticationFailed: b.authenticationFailed,
		Logger: b.log, MeterProvider: b.options.MeterProvider, TracerProvider: b.options.TracerProvider, ErrorName: observe.ErrorName,
	}
	for _, l := range b.config.Listeners {
		served := listeners.Config(l)
		served.Mechanisms, served.FailureDelay = b.authentication.Mechanisms(l.Name), b.config.Network.FailedAuthenticationDelay
		served.Principal = b.policies.CertificatePrincipal(l)
		served.Open = b.sockets.HandOver(l.Name)
		c.Listeners = append(c.Listeners, served)
	}
	if b.server, err = protocol.New(c); err != nil {
		return err
	}
	b.memory.Track(limits.Connections, b.server.ConnectionBytes)
	b.cpu.Track(func() time.Time { return b.server.Usage().ShortOfCPU })
	b.settings.Follow(b.applySettings)
	b.limitConnections()
	return b.server.Listen()
}

// serverLimits divides the memory for requests between Produce and the others.
func (b *Broker) serverLimits() protocol.Limits {
	// More of them would only wait for the disk.
	const usualProduceBytes = 48 << 20
	l, requests := listeners.Limits(b.config.Network), b.memory.Requests()
	l.TotalInFlightBytes = cmp.Or(min(l.TotalInFlightBytes, requests/2), min(usualProduceBytes, requests/4))
	l.TotalPlainBytes = requests - l.TotalInFlightBytes
	l.Turns = b.options.Cores
	return l
}

// servedAPIs puts the layers around the handlers. A request passes Options.WrapAPI, forwarding and
// the quotas in this order, so a forwarded request is counted on the controller.
func (b *Broker) servedAPIs(table api.Table) []protocol.API {
	b.throttle.Wrap(table)
	apis := b.cluster.Route(table).APIs()
	if wrap := b.options.WrapAPI; wrap != nil {
		for i := range apis {
			apis[i] = wrap(apis[i])
		}
	}
	b.observed.Waits.Watch(apis)
	return apis
}

func (b *Broker) handlerDeps() api.Deps {
	return api.Deps{
		Broker:      api.Identity{ClusterID: cmp.Or(b.config.AdvertisedClusterID, b.ClusterID()), NodeID: b.config.BrokerID},
		Config:      b.config,
		Catalog:     b.catalog,
		FormatEpoch: b.stores.Format.Epoch,

		Cluster:          b.cluster.View(),
		Topics:           b.throttle.Topics(b.cluster.Topics(), b.catalog),
		Targets:          b.cluster.Topics(),
		Policies:         b.cluster.Policies(),
		ActiveController: b.cluster.ActiveController(),
		Failures:         b.cluster.Failures(),
		Changes:          &b.changes,

		AwaitUnfenced: b.cluster.AwaitUnfenced, RefreshCatalog: b.cluster.Refresh,

		Partitions:   b.partitions,
		Moves:        b.partitions,
		Leaderless:   b.partitions.Prefer,
		MarkBusy:     b.partitions.MarkBusy,
		Volumes:      b.stores.Volumes,
		Groups:       throttle.Groups(b.groups),
		LogBounds:    b.cluster.Shares().LogBounds,
		Transactions: throttle.Transactions(guardedTransactions{b.groups, b.commitGuard()}),
		Coverage:     coverage{b},
		ProducerIDs:  b.producerIDs,
		ExpiryClock:  b.options.now,

		SharePartitions: b.sharePartitions,
		ShareSessions:   b.shareSessions,
		StreamsApps:     b.streamsApps,

		Authorizer:    b.acls.Authorizer(),
		Audit:         b.audit,
		FetchQuota:    b.throttle,
		Limits:        b.limits,
		Memory:        b.memory.MemoryBudget,
		Decompression: b.memory.decompression,

		Verifications:  b.counters.Verifications,
		Reasons:        b.counters.Reasons,
		Holds:          b.counters.Holds,
		Traffic:        b.traffic,
		DecodeCounters: b.decodeCounters,
		Levels:         b.levels,
		Logger:         b.log,
	}
}

func (b *Broker) operationDeps(handlers *api.Handlers) admin.Deps {
	return admin.Deps{
		Kafka:         handlers,
		Brokers:       b.cluster,
		Partitions:    b.repairer,
		Topics:        b.cluster.Topics(),
		Snapshots:     b.cluster.Snapshots(),
		Mirrors:       b.cluster.Mirrors(),
		Problems:      b.observed.Problems,
		Checkup:       b.checkup,
		Connections:   b.openedServer,
		HasQuota:      b.throttle.LimitsProducer,
		MeterProvider: b.options.MeterProvider,
	}
}
