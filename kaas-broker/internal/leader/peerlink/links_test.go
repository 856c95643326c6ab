package peerlink_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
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

const caller, target, relay = 0, 1, 2

func ip(node int) string      { return fmt.Sprint("10.0.0.", node+1) }
func address(node int) string { return ip(node) + ":9094" }

// mesh is three brokers, whose peer ports answer with the address of the connection and the caller's
// node id.
type mesh struct {
	*memnet.Network

	links  *peerlink.Links // of the caller
	client *http.Client
}

// playMesh runs a test in which one node, if any, runs a release without this package.
func playMesh(t *testing.T, older int, test func(t *testing.T, m *mesh)) {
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
			links, mux := peerlink.New(o), http.NewServeMux()
			mux.HandleFunc("/who", func(w http.ResponseWriter, r *http.Request) {
				proved, _ := trust.Peer(r.TLS)
				host, _, _ := net.SplitHostPort(r.RemoteAddr)
				fmt.Fprint(w, host, " ", proved)
			})
			if node != older {
				mux.Handle(peerlink.Path, links)
				running.Go(func() { links.Run(ctx) })
			}
			if node == caller {
				m.links, m.client = links, o.NewHTTP(links.Dial)
			}
			running.Go(func() { _ = session.Serve(ctx, listener, mux, certificates.ServerTLS(), zerolog.Nop()) })
		}
		test(t, m)
	})
}

func optionsOf(node int, host *memnet.Host, config *tls.Config) peerlink.Options {
	return peerlink.Options{
		Dial:        host.Dial,
		NewHTTP:     func(dial peerlink.DialFunc) *http.Client { return session.NewHTTPClient(config.Clone(), dial) },
		ClientHeard: func() time.Time { return time.Time{} },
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

// who returns what the target sees of the caller.
func (m *mesh) who() string {
	response, err := m.client.Get("https://" + address(target) + "/who")
	if err != nil {
		return err.Error()
	}
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

func TestConnectionsLeaveAFailingLinkAndReturn(t *testing.T) {
	playMesh(t, target, func(t *testing.T, m *mesh) {
		expect := func(after time.Duration, from int, faults ...peerlink.Fault) {
			t.Helper()
			for began := time.Now(); time.Since(began) < after; time.Sleep(10 * time.Second) {
				m.who() // keeps the connection in use
			}
			if got, want := m.who(), fmt.Sprint(ip(from), " ", caller); got != want || !slices.Equal(m.links.Faults(), faults) {
				t.Errorf("the target sees %q, want %q; faults %v", got, want, m.links.Faults())
			}
		}
		expect(10*time.Second, caller)
		m.cut(true)
		expect(20*time.Second, relay, peerlink.Fault{Node: target, Relayed: true})
		m.cut(false)
		expect(time.Minute, relay)
		expect(250*time.Second, caller)
	})
}

func TestOlderReleaseRelaysNothing(t *testing.T) {
	playMesh(t, relay, func(t *testing.T, m *mesh) {
		m.cut(true)
		defer m.cut(false)
		time.Sleep(20 * time.Second)
		_, err := m.links.Dial(t.Context(), "tcp", address(target))
		if dialing, is := errors.AsType[*net.OpError](err); !is || dialing.Op != "dial" || !slices.Equal(m.links.Faults(), []peerlink.Fault{{Node: target}}) {
			t.Errorf("%v; faults %v", err, m.links.Faults())
		}
	})
}

func TestDeadBrokerStillRefuses(t *testing.T) {
	playMesh(t, -1, func(t *testing.T, m *mesh) {
		m.Host(ip(target)).Kill()
		if _, err := m.links.Dial(t.Context(), "tcp", address(target)); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Error(err)
		}
	})
}

func TestRelayConnectsOnlyToBrokers(t *testing.T) {
	playMesh(t, -1, func(t *testing.T, m *mesh) {
		for _, to := range []string{ip(target) + ":9092", address(7), address(relay), ""} {
			response, err := m.client.Post("https://"+address(relay)+peerlink.Path+"?to="+to, "", strings.NewReader(""))
			if err != nil || response.StatusCode != http.StatusForbidden {
				t.Fatalf("%q: %+v, %v", to, response, err)
			}
			response.Body.Close()
		}
	})
}

func TestOutagesCountByTheirShare(t *testing.T) {
	for name, test := range map[string]struct {
		count      int
		period, on time.Duration
		recur      bool
	}{
		"8 s of 14":     {3, 14 * time.Second, 8 * time.Second, true},
		"twice":         {2, 14 * time.Second, 8 * time.Second, false},
		"short hiccups": {100, 2 * time.Second, time.Second, false},
		"a small share": {10, 48 * time.Second, 2 * time.Second, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var o peerlink.Outages
				for range test.count {
					o.Fail(time.Now())
					time.Sleep(test.on)
					o.End(time.Now())
					time.Sleep(test.period - test.on)
				}
				if o.Persist(time.Minute) != test.recur {
					t.Errorf("want %t", test.recur)
				}
				if time.Sleep(time.Minute); o.Persist(time.Minute) {
					t.Error("a minute after the last outage")
				}
			})
		})
	}
}

func TestSilentNamesOnlyABrokerThatHasJustStoppedAnswering(t *testing.T) {
	playMesh(t, -1, func(t *testing.T, m *mesh) {
		expect := func(when string, want ...int32) {
			t.Helper()
			if got := m.links.Silent(t.Context(), []int32{caller, target, relay}); !slices.Equal(got, want) {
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
