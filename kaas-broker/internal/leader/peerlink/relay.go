package peerlink

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"
)

// Path is where a broker answers probes (HEAD) and relays connections (POST).
const Path = "/kaas.peer.v1/link"

// relayTimeout is short, because a caller learns of a dead broker only when the relays have failed.
const relayTimeout = time.Second

// ServeHTTP serves Path. Its caller must authenticate the other broker.
func (l *Links) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.probed = time.Now()
		l.contact.hearPeer()
		return
	}
	address := r.URL.Query().Get("to")
	if !slices.ContainsFunc(l.options.Peers(), func(p Peer) bool { return p.Address == address }) {
		http.Error(w, "no live broker of this cluster has that address", http.StatusForbidden)
		return
	}
	target, err := l.dialDirect(r.Context(), "tcp", address)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	var forwarding sync.WaitGroup
	defer forwarding.Wait()
	defer r.Body.Close()
	defer target.Close()
	defer context.AfterFunc(r.Context(), func() { _ = target.Close() })()
	forwarding.Go(func() {
		_, _ = io.Copy(target, r.Body)
		_ = target.Close()
	})
	back := flushingWriter{w}
	if _, err := back.Write(nil); err == nil { // the header tells the caller that it is connected
		_, _ = io.Copy(back, target)
	}
}

type flushingWriter struct{ w http.ResponseWriter }

func (f flushingWriter) Write(p []byte) (int, error) {
	n, err := f.w.Write(p)
	if err != nil {
		return n, err
	}
	return n, http.NewResponseController(f.w).Flush()
}

// tunnel connects to an address through the broker at relay. ctx limits only the attempt.
func (l *Links) tunnel(ctx context.Context, relay, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, relayTimeout)
	defer cancel()
	near, far := net.Pipe()
	stream, endStream := context.WithCancel(context.WithoutCancel(ctx))
	end := func() {
		endStream()
		_ = far.Close()
	}
	keep := context.AfterFunc(ctx, end)
	back, err := l.openStream(stream, "https://"+relay+Path+"?to="+url.QueryEscape(address), far)
	if keep(); err != nil {
		end()
		return nil, err
	}
	go func() { // ends when either side closes the connection
		defer back.Close()
		defer end()
		_, _ = io.Copy(far, back)
	}()
	return &tunnelConn{near, end}, nil
}

func (l *Links) openStream(ctx context.Context, url string, out io.Reader) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, out)
	if err != nil {
		return nil, err
	}
	response, err := l.direct.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		_ = response.Body.Close()
		return nil, fmt.Errorf("the relay answered %s", response.Status)
	}
	return response.Body, nil
}

type tunnelConn struct {
	net.Conn
	end func()
}

func (t *tunnelConn) Close() error {
	t.end()
	return t.Conn.Close()
}
