package broker

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"syscall"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/placement"
	"github.com/kaas-rs/kaas/kaas-controller/election"
	"github.com/kaas-rs/kaas/kaas-controller/office"
	"github.com/kaas-rs/kaas/kaas-controller/session"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage"
)

type tlsConfig = tls.Config

// peerRenewal is how often the connections to peers begin anew, with the certificate of the day.
const peerRenewal = 12 * time.Hour

// renewPeers makes the client for peers.
func (m *member) renewPeers() {
	client := session.NewHTTPClient(m.trust.Load().ClientTLS(trust.Anyone), m.broker.options.Dial)
	m.http.Store(client)
	m.peers.Store(peer.NewClient(peer.ClientOptions{HTTP: client}))
}

// at is the broker at an address for peers.
func (m *member) at(address string) peer.Service { return m.peers.Load().At(address) }

// servePeers answers other brokers, and people who ask about the cluster, until ctx ends.
func (m *member) servePeers(ctx context.Context) error {
	mux := http.NewServeMux()
	mux.Handle(m.server.Handler())
	mux.Handle(onlyBrokers(peer.NewHandler(peerService{m})))
	mux.Handle(onlyBrokers(m.broker.trials.Handler()))
	mux.Handle(onlyBrokers(m.broker.format.Handler(m.awaitTopicClosed)))
	return session.Serve(ctx, m.listener, mux, m.trust.Load().ServerTLS(), m.broker.log)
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

// askController asks the broker at an address whether it is the controller.
func (m *member) askController(ctx context.Context, address string) error {
	proof := m.trust.Load()
	if proof == nil {
		return errNotOpen
	}
	inOffice, err := session.Ask(ctx, address, proof.ClientTLS(trust.Anyone), m.broker.options.Dial)
	if err == nil && !inOffice {
		err = election.ErrNotController
	}
	return err
}

// refuses asks an address on the network of Options.Dial; nil where that is TCP.
func (b *Broker) refuses() func(context.Context, string) bool {
	dial := b.options.Dial
	if dial == nil {
		return nil
	}
	return func(ctx context.Context, address string) bool {
		conn, err := dial(ctx, "tcp", address)
		if err != nil {
			return errors.Is(err, syscall.ECONNREFUSED)
		}
		_ = conn.Close()
		return false
	}
}

// peerService is what this broker does for the others.
type peerService struct{ *member }

var errNotOpen = errors.New("this broker is still starting")

func (s peerService) isOpen() error {
	select {
	case <-s.opened:
		return nil
	default:
		return errNotOpen
	}
}

func (s peerService) Release(ctx context.Context, k peer.Key, epoch int32) error {
	if err := s.isOpen(); err != nil {
		return err
	}
	err := s.broker.partitions.Release(ctx, office.Key(k), storage.Epoch(epoch))
	if errors.Is(err, ownership.ErrElsewhere) {
		return errors.Join(peer.ErrOtherEpoch, err)
	}
	return err
}

func (s peerService) WriteMarkers(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error {
	if err := s.isOpen(); err != nil {
		errs := make([]error, len(to))
		for i := range errs {
			errs[i] = err
		}
		return errs
	}
	return s.broker.localMarkers().WriteMarkers(ctx, m, to)
}

func (s peerService) MarkOffsets(ctx context.Context, number int, m coordinator.Marker) error {
	if err := s.isOpen(); err != nil {
		return err
	}
	return s.broker.groups.MarkOffsets(ctx, number, m)
}

func (s peerService) VerifyTransaction(ctx context.Context, v coordinator.Verification) ([]error, error) {
	if err := s.isOpen(); err != nil {
		return nil, err
	}
	return s.broker.groups.VerifyTransaction(ctx, v)
}

func (s peerService) ForgetTopic(ctx context.Context, numbers []int, topic string, id uuid.UUID) error {
	if err := s.isOpen(); err != nil {
		return err
	}
	return s.broker.groups.ForgetTopic(ctx, numbers, topic, id)
}

// leaders are who leads what, for those who deliver markers.
func (m *member) leaders() placement.Leaders {
	return placement.Leaders{Placement: m.placement, Own: func(k office.Key) (int32, bool) { return m.broker.partitions.Own(k) }}
}

// localMarkers writes markers into partitions that this broker leads.
func (b *Broker) localMarkers() delivery.Local {
	return delivery.Local{Partitions: ledPartitions{b.catalog, b.partitions}, Logger: b.log}
}

// ledPartitions finds partitions by the ids of their topics.
type ledPartitions struct {
	catalog    *catalog.Catalog
	partitions *ownership.Manager
}

func (p ledPartitions) Partition(id uuid.UUID, index int32) (*storage.Partition, error) {
	topic, known := p.catalog.Snapshot().ByID(id)
	if !known {
		return nil, peer.ErrNotHere
	}
	return p.partitions.Partition(topic, index)
}
