package cluster

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/commitguard"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/lastrelease"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peerlink"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/positions"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/snapshotpart"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/session"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// servePeers serves the peer port until ctx ends: to other brokers, and to operators who ask about
// the cluster.
func (m *Member) servePeers(ctx context.Context) error {
	service := peerService{options: m.options, forwarder: m.forwarder, peers: m.peers}
	mux := http.NewServeMux()
	m.sessions.Mount(mux)
	mux.Handle(onlyBrokers(peer.NewHandler(service)))
	mux.Handle(onlyBrokers(peer.NewMirrorHandler(mirrorService{m.options})))
	mux.Handle(onlyBrokers(peer.NewShareHandler(shareService{m.options})))
	mux.Handle(onlyBrokers(peerlink.Path, m.peers.links))
	mux.Handle(onlyBrokers(m.trials.Handler()))
	format := formatService{node: m.options.Config.BrokerID, epoch: m.options.Stores.Format.Epoch, awaitClosed: service.awaitTopicClosed}
	mux.Handle(onlyBrokers(format.handler()))
	for _, route := range m.routes() {
		mux.Handle(onlyBrokers(route.Path, route.Handler))
	}
	return session.Serve(ctx, m.listener, lastrelease.Accept(mux), m.peers.trust.Load().ServerTLS(), m.options.Logger)
}

// routes are the Connect methods that have no .proto file.
func (m *Member) routes() []peercall.Route {
	plane := m.options.DataPlane
	routes := []peercall.Route{
		outageMethod.Serve(m.outages.answer),
		hintMethod.Serve(m.hint.answer),
		rankMethod.Serve(m.handover.answerRank),
		snapshotpart.Route(plane.Snapshots),
		positions.Route(plane),
	}
	return slices.Concat(routes, commitguard.Routes(plane), m.options.StatusRoutes)
}

// onlyBrokers requires a broker's certificate for a service.
func onlyBrokers(path string, service http.Handler) (string, http.Handler) {
	return path, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, proved := trust.Peer(r.TLS); !proved {
			http.Error(w, "only brokers of this cluster may ask", http.StatusForbidden)
			return
		}
		service.ServeHTTP(w, r)
	})
}

// peerService implements peer.Service: the calls that other brokers make to this one.
type peerService struct {
	options   *Options
	forwarder *forwarder
	peers     *peerClient
}

func (s peerService) Forward(ctx context.Context, r peer.Request) ([]byte, error) {
	return s.forwarder.receive(ctx, r)
}

func (s peerService) Release(ctx context.Context, k peer.Key, epoch int32) error {
	plane, err := s.options.DataPlane.Get()
	if err != nil {
		return err
	}
	err = plane.Partitions.Release(ctx, k, storage.Epoch(epoch))
	if errors.Is(err, ownership.ErrElsewhere) {
		return errors.Join(peer.ErrOtherEpoch, err)
	}
	return err
}

func (s peerService) WriteMarkers(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error {
	if _, err := s.options.DataPlane.Get(); err != nil {
		return slices.Repeat([]error{err}, len(to))
	}
	return s.options.localMarkers().WriteMarkers(ctx, m, to)
}

func (s peerService) MarkOffsets(ctx context.Context, number int, m coordinator.Marker) error {
	plane, err := s.options.DataPlane.Get()
	if err != nil {
		return err
	}
	return plane.Groups.MarkOffsets(ctx, number, m)
}

func (s peerService) VerifyTransaction(ctx context.Context, v coordinator.Verification) ([]error, error) {
	plane, err := s.options.DataPlane.Get()
	if err != nil {
		return nil, err
	}
	return plane.Groups.VerifyTransaction(ctx, v)
}

func (s peerService) AddToTransaction(ctx context.Context, v coordinator.Verification) (int64, error) {
	plane, err := s.options.DataPlane.Get()
	if err != nil {
		return -1, err
	}
	return plane.Groups.AddToTransaction(ctx, v)
}

func (s peerService) ForgetTopic(ctx context.Context, numbers []int, topic string, id uuid.UUID) error {
	plane, err := s.options.DataPlane.Get()
	if err != nil {
		return err
	}
	return plane.Groups.ForgetTopic(ctx, numbers, topic, id)
}

// Reach connects back to a broker that has joined this controller.
func (s peerService) Reach(ctx context.Context, node int32, address string) (problem string, err error) {
	err = s.peers.ping(ctx, node, address)
	if err == nil || ctx.Err() != nil {
		return "", ctx.Err()
	}
	problem, message := err.Error(), "a broker of this cluster cannot be reached; its --peer-listener must give an address that the others can connect to"
	if session.Unanswered(err) {
		problem, message = noAnswer, "a broker of this cluster does not answer; it may be frozen or overloaded, or a firewall drops the packets"
	}
	s.options.Logger.Warn().Err(err).Int32("broker", node).Str("address", address).Msg(message)
	return problem, nil
}

// awaitTopicClosed returns when this broker has unbound and closed its partitions of a deleted topic.
func (s peerService) awaitTopicClosed(ctx context.Context, id uuid.UUID) error {
	isGone := func(topics *catalog.Snapshot) bool {
		_, listed := topics.ByID(id)
		return !listed
	}
	plane, err := s.options.DataPlane.Await(ctx)
	if err != nil {
		return err
	}
	if _, err := s.options.Catalog.Wait(ctx, isGone); err != nil {
		return err
	}
	return plane.Partitions.Abandon(ctx, id)
}
