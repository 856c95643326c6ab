package peerlink

import (
	"context"
	"io"
	"net/http"
	"slices"
	"sync"
)

// serveTunnel connects a broker of v0.0.6 to a peer. That release reports no links to the controller,
// and would otherwise have no remedy for a broken one during an upgrade. No later release calls it.
func (l *Links) serveTunnel(w http.ResponseWriter, r *http.Request) {
	address := r.URL.Query().Get("to")
	if !slices.ContainsFunc(l.options.Peers(), func(p Peer) bool { return p.Address == address }) {
		http.Error(w, "no live broker of this cluster has that address", http.StatusForbidden)
		return
	}
	target, err := l.Dial(r.Context(), "tcp", address)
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
