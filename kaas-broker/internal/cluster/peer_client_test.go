package cluster

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peerlink"
	"github.com/kaas-rs/kaas/kaas-controller/session"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The signing key changes when an operator replaces it, and when two controllers of a new cluster
// have each created one.
func TestPeerCallsFollowTheKeys(t *testing.T) {
	root, err := vfs.NewMem(0).OpenDir(".")
	must.Succeed(t, err)
	must.Succeed(t, trust.MakeKey(root, 1))
	certificates, err := trust.Open(t.Context(), trust.Options{Root: root, ClusterID: "c", Now: func() time.Time { return time.Unix(2e9, 0) }})
	must.Succeed(t, err)
	var peers peerClient
	peers.measure(peerlink.Options{Peers: func() []peerlink.Peer { return nil }})
	peers.open(certificates)

	must.Succeed(t, errors.Join(root.Remove("peer.00000001.key"), trust.MakeKey(root, 2)))
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		certificates.Run(ctx)
	})

	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must.Succeed(t, err)
	_, handler := onlyBrokers("/", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	var serving sync.WaitGroup
	t.Cleanup(serving.Wait)
	serving.Go(func() { _ = session.Serve(t.Context(), listener, handler, certificates.ServerTLS(), zerolog.Nop()) })

	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+listener.Addr().String(), nil)
	must.Succeed(t, err)
	response, err := peers.http.Load().Do(request)
	must.Succeed(t, err)
	must.Succeed(t, response.Body.Close())
	if response.StatusCode != http.StatusOK || response.ProtoMajor != 2 {
		t.Errorf("got %s %s, want HTTP/2 and status 200", response.Proto, response.Status)
	}
}
