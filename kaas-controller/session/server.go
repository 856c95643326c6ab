package session

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"connectrpc.com/connect"
	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
)

// maxRequest bounds a request. A report of 500,000 partitions takes a third of it.
const maxRequest = 16 << 20

// ActiveController decides for the cluster, as *active.Controller does.
type ActiveController interface {
	Join(hello active.Hello) (active.Member, error)
	Confirm(ctx context.Context, node int32, incarnation int64) (assignment.Version, error)
	Moves(key assignment.Key) []active.Move
}

// Controller identifies the active controller, as far as a broker knows.
type Controller struct {
	Node    int32
	Address string // of its port for peers, as host:port
	Epoch   int32
}

// ServerOptions supply the data for a server's answers. All are required except Session, Usage and
// Logger.
type ServerOptions struct {
	ClusterID  string
	Current    func() *assignment.Assignment // the newest that this broker knows, never nil
	Controller func() (Controller, bool)     // false: none is known
	IsActive   func() bool                   // this broker is the controller, perhaps before Open
	Session    func() *Client                // for forwarding calls to the controller
	Usage      func() *active.Usage          // the newest, for the sessions; nil while it is unknown
	Logger     zerolog.Logger
}

// Server serves the services of kaas.controller.v1.
type Server struct {
	options ServerOptions

	mu     sync.Mutex
	active *activeState  // nil while this broker is not the controller
	opened chan struct{} // closed and replaced by Open
}

// activeState is the state that the server needs while this broker is the active controller.
type activeState struct {
	active  ActiveController
	current func() *assignment.Assignment
	policy  func() *policy.Policy // the newest
}

// NewServer returns a server of a broker that is not the controller yet.
func NewServer(o ServerOptions) *Server {
	if o.Current == nil {
		o.Current = assignment.Empty
	}
	if o.Controller == nil {
		o.Controller = func() (Controller, bool) { return Controller{}, false }
	}
	if o.IsActive == nil {
		o.IsActive = func() bool { return false }
	}
	return &Server{options: o, opened: make(chan struct{})}
}

// Open lets brokers join the controller o. current returns the newest assignment, and decided the
// newest policy, which is sent before the assignment that names it. Call closed when the term has
// ended, which also ends its sessions.
func (s *Server) Open(o ActiveController, current func() *assignment.Assignment, decided func() *policy.Policy) (closed func()) {
	opened := &activeState{active: o, current: current, policy: decided}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.active = opened
	close(s.opened)
	s.opened = make(chan struct{})
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.active == opened {
			s.active = nil
		}
	}
}

// Handler returns ControllerService and the path to mount it at. Mount adds the other services, too.
func (s *Server) Handler() (path string, handler http.Handler) {
	path, service := controllerv1.NewControllerServiceHandler(service{s}, connect.WithReadMaxBytes(maxRequest), readableJSON())
	return path, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := caller{stream: http.NewResponseController(w), believed: r.TLS == nil}
		c.node, c.proved = trust.Peer(r.TLS)
		service.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), callerKey{}, c)))
	})
}

// caller is the sender of a request.
type caller struct {
	stream   *http.ResponseController
	believed bool // there is no TLS, so its node id is not verified
	proved   bool // it has a certificate for node
	node     int32
}

type callerKey struct{}

func callerOf(ctx context.Context) caller {
	c, _ := ctx.Value(callerKey{}).(caller)
	return c
}

// mustBe returns an error unless the caller is the broker with that node id.
func (c caller) mustBe(node int32) error {
	switch {
	case c.believed || (c.proved && c.node == node):
		return nil
	case c.proved:
		return connect.NewError(connect.CodePermissionDenied, fmt.Errorf("the certificate is of node %d, not %d", c.node, node))
	default:
		return connect.NewError(connect.CodeUnauthenticated, fmt.Errorf("only brokers may ask, with a certificate of this cluster"))
	}
}

// service keeps the RPC methods out of the exported methods of Server.
type service struct{ *Server }

// present returns the active controller's state, or ErrEnded with the address of the active one.
func (s *Server) present() (*activeState, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.active != nil {
		return s.active, nil
	}
	if c, known := s.options.Controller(); known && c.Address != "" {
		return nil, encodeError(fmt.Errorf("%w; ask node %d at %s", active.ErrEnded, c.Node, c.Address))
	}
	return nil, encodeError(active.ErrEnded)
}

// awaitOpen waits for Open while this broker is elected and still reads the assignment, for a second
// at most. Brokers see its heartbeat before that, and their backoff would prolong the failover.
func (s *Server) awaitOpen(ctx context.Context) {
	s.mu.Lock()
	active := s.active
	opened := s.opened
	s.mu.Unlock()
	if active != nil || !s.options.IsActive() {
		return
	}
	select {
	case <-opened:
	case <-ctx.Done():
	case <-time.After(beat):
	}
}

// Confirm implements the service.
func (s service) Confirm(ctx context.Context, r *controllerv1.ConfirmRequest) (*controllerv1.ConfirmResponse, error) {
	d, err := s.activeFor(ctx, r.GetNode())
	if err != nil {
		return nil, err
	}
	version, err := d.active.Confirm(ctx, r.GetNode(), r.GetIncarnation())
	if err != nil {
		return nil, encodeError(err)
	}
	return &controllerv1.ConfirmResponse{Version: encodeVersion(version)}, nil
}

// GetTopic implements the service.
func (s service) GetTopic(ctx context.Context, r *controllerv1.GetTopicRequest) (*controllerv1.GetTopicResponse, error) {
	id, err := decodeID(r.GetId())
	if err != nil {
		return nil, connect.NewError(connect.CodeInvalidArgument, err)
	}
	d, err := s.activeFor(ctx, r.GetNode())
	if err != nil {
		return nil, err
	}
	t, found, err := d.topic(ctx, id, r.GetNode(), r.GetIncarnation())
	if err != nil || !found {
		return &controllerv1.GetTopicResponse{}, encodeError(err)
	}
	return &controllerv1.GetTopicResponse{Topic: encodeTopic(t)}, nil
}

// topic looks up a topic, and then checks the claim, which proves that the result was current.
func (d *activeState) topic(ctx context.Context, id uuid.UUID, node int32, incarnation int64) (*assignment.Topic, bool, error) {
	t, found := d.current().Topic(id)
	if _, err := d.active.Confirm(ctx, node, incarnation); err != nil {
		return nil, false, err
	}
	return t, found, nil
}

// activeFor returns the active controller's state to a broker that proves its node id.
func (s service) activeFor(ctx context.Context, node int32) (*activeState, error) {
	if err := callerOf(ctx).mustBe(node); err != nil {
		return nil, err
	}
	return s.present()
}
