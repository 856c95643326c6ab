package protocol

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"go.opentelemetry.io/otel/trace"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// ErrServerClosed is what Listen and Serve return once the server has been shut down or closed, and
// what a second Serve returns.
var ErrServerClosed = errors.New("server is closed")

// Server accepts connections and dispatches their requests.
type Server struct {
	config    Config
	limits    Limits
	gate      *gate
	meters    *meters
	tracer    trace.Tracer // nil: no traces
	records   *budget      // for Produce requests
	plain     *budget      // for all others
	responses *budget      // for responses that need not wait, see charge
	admission *admission
	turns     *turns
	frames    framePool
	buffers   buffers
	listeners []*listener
	serial    atomic.Uint64
	stalled   atomic.Int32 // writers that were replaced and still hang

	refusals sometimes

	// draining is closed by Shutdown, stopping by Close, finished when nothing of the server is
	// left.
	draining, stopping, finished chan struct{}

	mutex       sync.Mutex
	phase       phase
	connections map[*connection]struct{}
	shed        map[*connection]bool // the connections that Shed has closed
	ended       chan struct{}        // holds one token when a connection has ended
	goroutines  sync.WaitGroup
}

// phase is the stage of a server's life cycle.
type phase int

const (
	phaseNew phase = iota
	phaseListening
	phaseServing
	phaseDraining
	phaseClosed
)

// New checks the configuration and returns a server that has opened nothing yet. Its error names
// every problem found: missing or repeated listener names, unknown or repeated API keys,
// certificates that do not load.
func New(config Config) (*Server, error) {
	problems := []error{config.validate()}
	config.Listeners, config.APIs = slices.Clone(config.Listeners), slices.Clone(config.APIs)
	limits := config.Limits.withDefaults()
	s := &Server{
		config:      config,
		limits:      limits,
		tracer:      newTracer(config.TracerProvider),
		shed:        make(map[*connection]bool),
		records:     &budget{limit: limits.TotalInFlightBytes},
		plain:       &budget{limit: limits.TotalPlainBytes - limits.TotalPlainBytes/responseDivisor},
		responses:   &budget{limit: limits.TotalPlainBytes / responseDivisor},
		admission:   newAdmission(limits, config.ConnectionMemory),
		turns:       newTurns(limits.Turns),
		draining:    make(chan struct{}),
		stopping:    make(chan struct{}),
		finished:    make(chan struct{}),
		connections: make(map[*connection]struct{}),
		ended:       make(chan struct{}, 1),
	}
	for _, listening := range config.Listeners {
		l := &listener{server: s, config: listening, rate: newRate(listening.ConnectionRate)}
		if listening.TLS != nil {
			var err error
			log := config.Logger.With().Str("listener", listening.Name).Logger()
			l.certificates, err = loadCertificates(*listening.TLS, log)
			if err != nil {
				problems = append(problems, fmt.Errorf("listener %s: %w", listening.Name, err))
				continue
			}
			takeTurns(l.certificates.server)
		}
		s.listeners = append(s.listeners, l)
	}
	var err error
	s.meters, err = newMeters(config.MeterProvider)
	if err != nil {
		problems = append(problems, fmt.Errorf("create metrics: %w", err))
	}
	if config.ErrorName != nil {
		s.meters.errorName = config.ErrorName
	}
	if err := errors.Join(problems...); err != nil {
		return nil, err
	}
	s.gate = newGate(config, s.meters)
	return s, nil
}

// Listen binds every listener, or none: its error names the listener and the address.
func (s *Server) Listen() error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.phase != phaseNew {
		return ErrServerClosed
	}
	for _, l := range s.listeners {
		if err := l.bind(context.Background()); err != nil {
			s.unbindLocked()
			return err
		}
	}
	s.phase = phaseListening
	return nil
}

// Addr is the address that a listener is bound to, nil before Listen and for an unknown name.
func (s *Server) Addr(listener string) net.Addr {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, l := range s.listeners {
		if l.config.Name == listener && l.bound != nil {
			return l.bound.Addr()
		}
	}
	return nil
}

// Bound changes the connection limits at run time: MaxConnections, MaxConnectionsPerIP, its
// overrides and ConnectionRate. It ignores the other limits, and keeps existing connections.
func (s *Server) Bound(limits Limits) { s.admission.bound(limits.withDefaults()) }

// BoundListener changes the connection limits of one listener at run time. Zero means no limit. An
// unknown name changes nothing.
func (s *Server) BoundListener(name string, maxConnections int, perSecond float64) {
	for _, l := range s.listeners {
		if l.config.Name == name {
			s.admission.boundListener(l, maxConnections, perSecond)
		}
	}
}

// Advertised lists the keys that are offered, ApiVersions included, ascending, with the versions
// that ApiVersions announces now.
func (s *Server) Advertised() []codec.ApiSpec { return s.gate.advertised() }

// unbindLocked closes what has been bound.
func (s *Server) unbindLocked() {
	for _, l := range s.listeners {
		if l.bound != nil {
			l.bound.Close()
		}
	}
}
