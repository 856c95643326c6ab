// Package health serves three HTTP endpoints: /healthz (the broker's state), /readyz (whether it
// should get traffic) and /metrics.
//
// It has its own server and goroutines, and reads only counters whose locks are held briefly, so
// that a broker can still report that its storage hangs.
package health

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/rs/zerolog"
)

// StatusFailed is the status of a broker that needs a restart. /healthz answers 503 with it, so that
// a liveness probe fails.
const StatusFailed = "failed"

// Source provides the broker's state for each request.
type Source interface {
	// Report describes the broker now, without waiting for storage.
	Report() Report
	// Ready returns nil when the broker should get traffic, else why not.
	Ready() error
}

// Options configure a server.
type Options struct {
	Address string // host:port
	MayMove bool   // a free port of the same host is taken when the address is in use
	Source  Source
	Logger  zerolog.Logger
	// Profiles serves Go's profiles under /debug/pprof/ too.
	Profiles bool
	// Metrics answers /metrics; nil: there is no such page.
	Metrics http.Handler
	// StatusPage answers / and the paths below /status/; nil: there is no such page.
	StatusPage http.Handler
	// DelayReady, if set, is asked for /readyz when Source is ready.
	DelayReady func() error
	// LocalDetails leaves other machines only /metrics and the status codes of the probes.
	LocalDetails bool
	// LocalMetrics, with LocalDetails, also withholds /metrics from them.
	LocalMetrics bool
}

// Server is a bound health server.
type Server struct {
	listener net.Listener
	http     http.Server
	moved    bool
}

// Listen binds the address. The error names it.
func Listen(ctx context.Context, o Options) (*Server, error) {
	var config net.ListenConfig
	listener, err := config.Listen(ctx, "tcp", o.Address)
	moved := false
	if err != nil && o.MayMove {
		host, _, splitErr := net.SplitHostPort(o.Address)
		if splitErr == nil {
			listener, err = config.Listen(ctx, "tcp", net.JoinHostPort(host, "0"))
			moved = err == nil
		}
	}
	if err != nil {
		return nil, fmt.Errorf("health listener on %s: %w; choose another address with --health-addr", o.Address, err)
	}
	s := &Server{listener: listener, moved: moved}
	s.http = http.Server{
		Handler:           restrict(o, handler(o)),
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       10 * time.Second,
		WriteTimeout:      10 * time.Second,
		MaxHeaderBytes:    16 << 10,
	}
	if o.Profiles {
		s.http.WriteTimeout = profileTimeout
	}
	return s, nil
}

// Addr is where the server listens.
func (s *Server) Addr() net.Addr { return s.listener.Addr() }

// Moved reports whether another port than the configured one was taken.
func (s *Server) Moved() bool { return s.moved }

// shutdownTimeout bounds how long a stopping server waits for requests in flight.
const shutdownTimeout = 2 * time.Second

// Run serves until ctx ends, and then completes the requests in flight.
func (s *Server) Run(ctx context.Context) error {
	stopped := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(stopped)
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
		defer cancel()
		if s.http.Shutdown(limited) != nil {
			_ = s.http.Close()
		}
	})
	err := s.http.Serve(s.listener)
	if !stop() {
		<-stopped
	}
	if !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve health: %w", err)
	}
	return nil
}

// Close ends the server at once and releases the port, also of a server that never ran.
func (s *Server) Close() error {
	err := s.http.Close()
	if unbound := s.listener.Close(); !errors.Is(unbound, net.ErrClosed) {
		err = errors.Join(err, unbound)
	}
	return err
}

func handler(o Options) http.Handler {
	mux := http.NewServeMux()
	if o.Profiles {
		addProfiles(mux)
	}
	if o.Metrics != nil {
		mux.Handle("GET /metrics", o.Metrics)
	}
	if o.StatusPage != nil {
		mux.Handle("GET /{$}", o.StatusPage)
		mux.Handle("GET /status/", o.StatusPage)
	}
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("content-type", "application/json")
		report := o.Source.Report()
		if report.Status == StatusFailed {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		_ = encoder.Encode(report) // the client has gone
	})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		err := o.Source.Ready()
		if err == nil && o.DelayReady != nil {
			err = o.DelayReady()
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = fmt.Fprintln(w, "ready") // the client has gone
	})
	return mux
}
