package session

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	stdlog "log"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

const (
	headerTimeout = 5 * time.Second
	idleTimeout   = time.Minute
	// A connection that is idle for pingAfter is pinged, and closed if no reply comes in
	// pingTimeout.
	pingAfter   = 2 * time.Second
	pingTimeout = 2 * time.Second
)

// Serve answers on a listener until ctx ends, and returns when all handlers have returned. It
// closes the listener. It speaks HTTP/1.1 and HTTP/2, unencrypted if trust is nil.
func Serve(ctx context.Context, listener net.Listener, handler http.Handler, trust *tls.Config, logger zerolog.Logger) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	counted := &countedHandler{handler: handler}
	server := &http.Server{
		Handler:           counted,
		BaseContext:       func(net.Listener) context.Context { return ctx },
		Protocols:         protocols(trust != nil),
		HTTP2:             &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingTimeout},
		TLSConfig:         trust,
		ReadHeaderTimeout: headerTimeout,
		IdleTimeout:       idleTimeout,
		ErrorLog:          stdlog.New(debugLog{logger}, "", 0),
	}
	server.Protocols.SetHTTP1(true)
	stopped := context.AfterFunc(ctx, func() { _ = server.Close() })
	defer stopped()
	var err error
	if trust == nil {
		err = server.Serve(listener)
	} else {
		err = server.ServeTLS(listener, "", "")
	}
	cancel()
	_ = server.Close()
	counted.end()
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

// countedHandler can be waited for, which http.Server.Close does not do.
type countedHandler struct {
	handler http.Handler
	running sync.WaitGroup

	mu    sync.Mutex
	ended bool
}

func (c *countedHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	if c.ended {
		c.mu.Unlock()
		return // the connection is closed
	}
	c.running.Add(1)
	c.mu.Unlock()
	defer c.running.Done()
	c.handler.ServeHTTP(w, r)
}

func (c *countedHandler) end() {
	c.mu.Lock()
	c.ended = true
	c.mu.Unlock()
	c.running.Wait()
}

// Dial connects to host:port, as net.Dialer.DialContext does.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// NewHTTPClient returns a client for one broker, which trust authenticates; see
// trust.Trust.ClientTLS. It speaks HTTP/2 only, unencrypted without trust. A nil dial is TCP. Call
// CloseIdleConnections when it is not needed any more.
func NewHTTPClient(trust *tls.Config, dial Dial) *http.Client {
	return &http.Client{Transport: &http.Transport{
		DialContext:         dial,
		TLSClientConfig:     trust,
		TLSHandshakeTimeout: headerTimeout,
		Protocols:           protocols(trust != nil),
		HTTP2:               &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingTimeout},
		IdleConnTimeout:     idleTimeout,
	}}
}

// baseURL is where services are served at an address.
func baseURL(address string, encrypted bool) string {
	if encrypted {
		return "https://" + address
	}
	return "http://" + address
}

func protocols(encrypted bool) *http.Protocols {
	p := new(http.Protocols)
	p.SetHTTP2(encrypted)
	p.SetUnencryptedHTTP2(!encrypted)
	return p
}

// debugLog receives the error log of net/http, which is mostly about callers that disconnected.
type debugLog struct{ logger zerolog.Logger }

func (l debugLog) Write(line []byte) (int, error) {
	l.logger.Debug().Bytes("http", bytes.TrimSpace(line)).Msg("peer port")
	return len(line), nil
}
