package broker

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/control"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/brokerconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// openCluster returns when the broker knows its place in the cluster, and has its journal.
// Takeovers need both.
func (b *Broker) openCluster(ctx context.Context) (err error) {
	b.catalog = catalog.New()
	b.follower = catalog.NewFollower(b.catalog, b.settings.Resolve)
	b.cluster, err = cluster.Open(ctx, cluster.Options{
		Options: control.Options{
			Config: b.config, Stores: b.stores, Catalog: b.catalog, Policies: b.policies, Settings: b.settings,
			DataPlane: dataplane.NewRef(), Files: b.fileBudget(), CheckMemory: b.memory.checkPartitions, MaxConfigBytes: b.memory.maxConfigBytes,
			Elected: b.options.elected(b.audit), Audit: b.audit, Logger: b.log,
			MissingData: b.options.MissingData, SourceDialer: b.sourceDialer(), RemoteOwner: b.remote.owner, Now: b.options.now,
			TopicLimit: b.options.TopicLimit, TopicPrefixes: b.options.TopicPrefixes, Limits: b.limits, Journals: b.stores.Journals(b.engine),
		},
		Load: b.traffic.Load.Latest, CPU: &b.cpu,
		Follower: b.follower, Advertised: b.advertised, Listen: b.options.Listen, Dial: b.options.Dial, Fenced: b.fenced,
		StatusRoutes: b.statusRoutes(), Unstored: reportUnstored(b.observed.Problems), CheckPlatform: b.options.CheckPlatform,
		Outside: b.outside, Appender: &b.appender, Changes: &b.changes, SuccessorPending: b.options.SuccessorPending,
	})
	if err != nil {
		return err
	}
	b.policies.Follow(b.settings.WarnOfIgnored(b.log))
	b.startJournal()
	return nil
}

// statusRoutes answer what other brokers ask about this one.
func (b *Broker) statusRoutes() []peercall.Route {
	return append(b.statusPage.Routes(),
		b.observed.Problems.Route(),
		brokerconfig.SharedMethod.Serve(func(context.Context, peercall.None) (map[string]brokerconfig.SharedValue, error) {
			return brokerconfig.Shared(b.settings.Values()), nil
		}),
		protection.Method.Serve(func(context.Context, peercall.None) (policy.Protections, error) {
			return protection.Of(b.config), nil
		}),
	)
}

func reportUnstored(board *problems.Board) func(bool) {
	return func(unstored bool) {
		var all []declare.Problem
		if unstored {
			all = []declare.Problem{{
				Kind: declare.RevocationPending,
				Message: "revoked ACLs or passwords are only in memory, because the volume of the cluster directory is full: " +
					"free space there before the brokers restart",
			}}
		}
		board.Set("revocations", all)
	}
}

// Cluster is what a broker knows of the others that share its directory.
type Cluster struct {
	PeerAddress string // where the others reach this one, as host:port
	Controller  int32  // node id
	Others      []Neighbor
}

// Neighbor is another broker of the cluster.
type Neighbor struct {
	Node    int32
	Address string // of its port for peers, as host:port
	Err     error  // why it could not be reached there; nil if it answered
}

// Cluster probes the brokers that are registered as alive, which takes at most a second. It returns
// false for a broker that is not part of a cluster.
func (b *Broker) Cluster(ctx context.Context) (Cluster, bool) {
	found, isMember := b.cluster.Neighbors(ctx)
	c := Cluster{PeerAddress: found.PeerAddress, Controller: found.Controller}
	for _, other := range found.Others {
		c.Others = append(c.Others, Neighbor(other))
	}
	return c, isMember
}
