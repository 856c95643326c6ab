package protocol_test

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// heldKey is a server's key that finishes one signature for each value sent to let.
type heldKey struct {
	crypto.Signer
	begun atomic.Int32
	let   chan error
}

func (k *heldKey) Sign(random io.Reader, digest []byte, options crypto.SignerOpts) ([]byte, error) {
	k.begun.Add(1)
	if err := <-k.let; err != nil {
		return nil, err
	}
	return k.Signer.Sign(random, digest, options)
}

func (k *heldKey) KeyPair(certificate, key []byte) (tls.Certificate, error) {
	pair, err := tls.X509KeyPair(certificate, key)
	k.Signer, pair.PrivateKey = pair.PrivateKey.(crypto.Signer), k
	return pair, err
}

func (*heldKey) CertPool([]byte) (*x509.CertPool, error) { return nil, nil }

type heldHandshakes struct {
	*heldKey
	*testing.T
	server   *protocol.Server
	memories [2]*memory
	dialed   int
	failures atomic.Int32
	letAll   func()
}

// holdHandshakes serves two TLS listeners in memory, and the further ones.
func holdHandshakes(t *testing.T, processors int, further ...protocol.Listener) *heldHandshakes {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(processors))
	h := &heldHandshakes{T: t, heldKey: &heldKey{let: make(chan error)}, memories: [2]*memory{newMemory(), newMemory()}}
	files := newAuthority(t).issue(t, "broker").write(t, t.TempDir())
	files.Decoder = h.heldKey
	listeners := append([]protocol.Listener{h.memories[0].listener(), h.memories[1].listener()}, further...)
	listeners[1].Name = "SECOND"
	for i := range listeners {
		listeners[i].TLS = files
	}
	h.server = serve(t, protocol.Config{
		Listeners: listeners, APIs: []protocol.API{metadata()},
		AuthenticationFailed: func(*protocol.Conn, protocol.AuthenticationFailure) { h.failures.Add(1) },
	})
	h.letAll = sync.OnceFunc(func() { close(h.let) })
	t.Cleanup(h.letAll)
	return h
}

func (h *heldHandshakes) dial() net.Conn {
	h.dialed++
	return h.memories[h.dialed%2].dial(h.T).conn
}

// connect returns when the handshake has come as far as it can.
func (h *heldHandshakes) connect(conn net.Conn, version uint16) <-chan error {
	result := make(chan error, 1)
	go func() {
		result <- tls.Client(conn, &tls.Config{InsecureSkipVerify: true, MaxVersion: version}).Handshake()
	}()
	synctest.Wait()
	return result
}

func TestFewHandshakesAreConcurrent(t *testing.T) {
	for processors, want := range map[int]int32{1: 1, 7: 1, 10: 2, 64: 4} {
		synctest.Test(t, func(t *testing.T) {
			h := holdHandshakes(t, processors)
			var results []<-chan error
			for i := range uint16(10) {
				results = append(results, h.connect(h.dial(), tls.VersionTLS12+i/5))
			}
			if got := h.begun.Load(); got != want {
				t.Errorf("%d signatures at once with %d processors, want %d", got, processors, want)
			}
			h.letAll()
			for _, result := range results {
				if err := <-result; err != nil {
					t.Error(err)
				}
			}
		})
	}
}

func TestNewestHandshakeFollowsAFailedOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := holdHandshakes(t, 1)
		first, older, newest := h.connect(h.dial(), 0), h.connect(h.dial(), 0), h.connect(h.dial(), 0)
		h.let <- errors.New("no signature")
		h.let <- nil
		if synctest.Wait(); <-first == nil || len(older) != 0 || len(newest) != 1 || <-newest != nil {
			t.Error("want the first handshake failed, the newest complete, and the other waiting")
		}
	})
}

func TestBegunHandshakeWaitsAndGoesFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := holdHandshakes(t, 1)
		// In TLS 1.2 the server computes the secret after the client's second message.
		begun := h.connect(h.dial(), tls.VersionTLS12)
		h.connect(h.dial(), 0)
		h.let <- nil
		if synctest.Wait(); len(begun) != 0 {
			t.Fatal("a handshake went on during another one's turn")
		}
		h.connect(h.dial(), 0)
		h.let <- nil
		if synctest.Wait(); len(begun) != 1 || <-begun != nil {
			t.Error("a newer ClientHello overtook a handshake that had begun")
		}
	})
}

// stalling is a client's socket that hangs after so many writes, or at its first read.
type stalling struct {
	net.Conn
	writes int
	reads  bool
	until  <-chan struct{}
}

func (s *stalling) Write(p []byte) (int, error) {
	if s.writes--; s.writes >= 0 {
		return s.Conn.Write(p)
	}
	s.Conn.Write(p[:len(p)/2])
	<-s.until
	return 0, io.EOF
}

func (s *stalling) Read(p []byte) (int, error) {
	if !s.reads {
		<-s.until
	}
	return s.Conn.Read(p)
}

func TestStalledClientsHoldNoTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := holdHandshakes(t, 1)
		h.letAll()
		h.dial()
		for _, s := range []stalling{{writes: 0}, {writes: 1}, {writes: 1, reads: true}, {writes: 9, reads: true}} {
			s.Conn, s.until = h.dial(), t.Context().Done()
			h.connect(&s, 0)
			if result := h.connect(h.dial(), 0); len(result) != 1 || <-result != nil {
				t.Fatalf("a handshake waits for client %d", h.dialed-1)
			}
		}
	})
}

func TestQueuedHandshakeEndsWithoutAnAlert(t *testing.T) {
	for name, end := range map[string]func(*heldHandshakes){
		"timeout":  func(*heldHandshakes) { time.Sleep(30 * time.Second) },
		"shutdown": func(h *heldHandshakes) { go h.server.Shutdown(h.Context()) },
	} {
		synctest.Test(t, func(t *testing.T) {
			h := holdHandshakes(t, 1)
			h.connect(h.dial(), 0)
			queued := h.connect(h.dial(), 0)
			end(h)
			if synctest.Wait(); len(queued) != 1 || !errors.Is(<-queued, io.EOF) || h.failures.Load() != 0 {
				t.Errorf("%s: want a closed connection, and no failed authentication", name)
			}
		})
	}
}

// leaving closes its sending side after the ClientHello.
type leaving struct{ *net.TCPConn }

func (l leaving) Write(p []byte) (int, error) {
	defer l.CloseWrite()
	return l.TCPConn.Write(p)
}

func TestClientThatLeftCostsNoSignature(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux shows a closed socket without a read")
	}
	h := holdHandshakes(t, 1, protocol.Listener{Name: "SSL", Address: "127.0.0.1:0"})
	config := &tls.Config{InsecureSkipVerify: true}
	go tls.Client(h.dial(), config).Handshake()
	eventually(t, "the first signature", func() bool { return h.begun.Load() == 1 })
	conn, err := net.Dial("tcp", h.server.Addr("SSL").String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(20 * time.Second)) // before the server's timeout
	if err := tls.Client(leaving{conn.(*net.TCPConn)}, config).Handshake(); err == nil || isTimeout(err) {
		t.Errorf("the queued connection was not dropped: %v", err)
	}
	h.letAll()
	call[*kmsg.MetadataResponse](dialTLS(t, h.server, nil), metadataRequest())
	if got := h.begun.Load(); got != 2 {
		t.Errorf("%d signatures for the two clients that stayed", got)
	}
}
