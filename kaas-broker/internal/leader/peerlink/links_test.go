package peerlink_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peerlink"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/session"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const caller, target, third = 0, 1, 2

func ip(node int) string      { return fmt.Sprint("10.0.0.", node+1) }
func address(node int) string { return ip(node) + ":9094" }

// mesh is three brokers.
type mesh struct {
	*memnet.Network

	links  *peerlink.Links // of the caller
	client *http.Client

	// The pings and probes that the target has got, and the caller's connections for them.
	pings, dials atomic.Int64
	latency      atomic.Int64 // of the target's answers
}

func playMesh(t *testing.T, test func(t *testing.T, m *mesh)) {
	synctest.Test(t, func(t *testing.T) {
		root, err := vfs.NewMem(1 << 20).OpenDir(".")
		if err = errors.Join(err, trust.MakeKey(root, 1)); err != nil {
			t.Fatal(err)
		}
		m := &mesh{Network: memnet.New()}
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer time.Sleep(2 * time.Minute) // lets abandoned connections end too
		defer running.Wait()
		defer stop()
		for node := range 3 {
			certificates, err := trust.Open(ctx, trust.Options{Root: root, ClusterID: "cluster", Node: int32(node)})
			listener, listenErr := m.Host(ip(node)).Listen(ctx, address(node))
			if err = errors.Join(err, listenErr); err != nil {
				t.Fatal(err)
			}
			o := optionsOf(node, m.Host(ip(node)), certificates.ClientTLS(trust.Anyone))
			if node == caller {
				o.DialTLS = m.countDials(o.DialTLS)
			}
			links, mux := peerlink.New(o), http.NewServeMux()
			mux.Handle(peerlink.Path, m.countPings(node, links))
			running.Go(func() { links.Run(ctx) })
			if node == caller {
				m.links, m.client = links, session.NewHTTPClient(certificates.ClientTLS(trust.Anyone), links.Dial)
			}
			running.Go(func() { _ = session.Serve(ctx, listener, mux, certificates.ServerTLS(), zerolog.Nop()) })
		}
		test(t, m)
	})
}

func (m *mesh) countDials(dial peerlink.DialFunc) peerlink.DialFunc {
	return func(ctx context.Context, network, to string) (net.Conn, error) {
		if to == address(target) {
			m.dials.Add(1)
		}
		return dial(ctx, network, to)
	}
}

func (m *mesh) countPings(node int, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if node == target {
			m.pings.Add(1)
			time.Sleep(time.Duration(m.latency.Load()))
		}
		next.ServeHTTP(w, r)
	})
}

func optionsOf(node int, host *memnet.Host, config *tls.Config) peerlink.Options {
	return peerlink.Options{
		Dial: host.Dial,
		DialTLS: func(ctx context.Context, network, address string) (net.Conn, error) {
			plain, err := host.Dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			config := config.Clone()
			config.NextProtos = []string{"http/1.1"}
			return tls.Client(plain, config), nil
		},
		Peers: func() (peers []peerlink.Peer) {
			for other := range 3 {
				if other != node {
					peers = append(peers, peerlink.Peer{Node: int32(other), Address: address(other)})
				}
			}
			return peers
		},
	}
}

func (m *mesh) cut(on bool) { m.Block(m.Host(ip(caller)), m.Host(ip(target)), on) }

func TestLinkLosesTheTimeOfItsOutages(t *testing.T) {
	playMesh(t, func(t *testing.T, m *mesh) {
		time.Sleep(10 * time.Second)
		if losses := m.links.Losses(); len(losses) > 0 {
			t.Errorf("healthy links: %+v", losses)
		}
		for range 5 {
			m.cut(true)
			time.Sleep(8 * time.Second)
			if _, reachable := m.links.Address(target); reachable {
				t.Error("the link is down, and the broker counts as reachable")
			}
			m.cut(false)
			time.Sleep(6 * time.Second)
		}
		if losses := m.links.Losses(); len(losses) != 1 || losses[0].Node != target || losses[0].Lost < 26*time.Second || losses[0].Lost > 32*time.Second {
			t.Errorf("five outages of 8 s, without the longest and the first probe of each: %+v", losses)
		}
		if time.Sleep(5 * time.Minute); len(m.links.Losses()) > 0 {
			t.Errorf("after the window: %+v", m.links.Losses())
		}
	})
}

func TestDeadBrokerStillRefuses(t *testing.T) {
	playMesh(t, func(t *testing.T, m *mesh) {
		m.Host(ip(target)).Kill()
		if _, err := m.links.Dial(t.Context(), "tcp", address(target)); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Error(err)
		}
	})
}

func TestSilentNamesOnlyABrokerThatHasJustStoppedAnswering(t *testing.T) {
	playMesh(t, func(t *testing.T, m *mesh) {
		expect := func(when string, want ...int32) {
			t.Helper()
			if got := m.links.Silent(t.Context(), []int32{caller, target, third}); !slices.Equal(got, want) {
				t.Errorf("%s: %v, want %v", when, got, want)
			}
		}
		time.Sleep(10 * time.Second)
		expect("healthy")
		m.cut(true)
		defer m.cut(false)
		expect("just cut", target)
		time.Sleep(10 * time.Second)
		expect("cut for long")
	})
}
