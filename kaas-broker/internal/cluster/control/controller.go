package control

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// changeTimeout bounds a change of the policy. Such requests have no timeout of their own, and this
// is the default request.timeout.ms of clients.
const changeTimeout = 30 * time.Second

// Options are the parts of the broker that the controller works with. Elected and MissingData may be
// nil.
type Options struct {
	Config    *config.Config
	Stores    *stores.Stores
	Journals  *journals.Store
	Catalog   *catalog.Catalog
	Policies  *access.Policies
	Settings  *access.Settings
	DataPlane *dataplane.Ref
	// CheckMemory refuses a number of partitions for the whole cluster.
	CheckMemory func(partitions int) error
	// MaxConfigBytes is that of metastore.Options.
	MaxConfigBytes func() int64

	Files limits.FileBudget
	// RemoteOwner knows whether this cluster may write to remote storage. It may be nil.
	RemoteOwner *remoteowner.Monitor
	// SourceDialer connects to the sources of mirrors.
	SourceDialer source.Dialer
	// Audit gets the ACLs and quotas that mirrors change.
	Audit *audit.Log
	// Elected runs during each term, until its context ends.
	Elected func(context.Context, *Term)
	// MissingData is broker.Options.MissingData.
	MissingData func() (topics []string, known bool)
	// TopicLimit is broker.Options.TopicLimit, and may be nil.
	TopicLimit func(topic string) declare.TopicLimit
	// TopicPrefixes is broker.Options.TopicPrefixes, and may be nil.
	TopicPrefixes func() []string
	// Limits is nil without TopicLimit.
	Limits *usage.Limits
	// Now is the wall clock.
	Now    func() time.Time
	Logger zerolog.Logger
}

// Node is this broker in its cluster.
type Node interface {
	// IsController reports whether this broker is the active controller. Its term may not have begun
	// yet.
	IsController() bool
	// Incarnation orders the processes that have run with this node id. It is 0 for a single broker.
	Incarnation() int64
	// View is the cluster as clients see it.
	View() api.Cluster
	// PeerClient authenticates this broker on the peer ports of others; nil for a single broker.
	PeerClient() *http.Client
}

// Controller routes changes to the current term. Between two terms they wait for the next one. It
// is safe for concurrent use.
type Controller struct {
	options Options
	node    Node
	topics  *metastore.Access
	usage   atomic.Pointer[usage.Table] // set before the first broker joins a term

	mu      sync.Mutex
	term    *Term         // nil between terms
	changed chan struct{} // closed and replaced when term changes
}

// New returns a controller without a term.
func New(o Options, node Node) *Controller {
	return &Controller{options: o, node: node, topics: metastore.NewAccess(), changed: make(chan struct{})}
}

// Topics changes topics in the current term.
func (c *Controller) Topics() *metastore.Access { return c.topics }

// Policies reads the policy in force, and changes it in the current term.
func (c *Controller) Policies() api.Policies { return policies{c.options.Policies, c} }

// AssignmentBytes is the size of the stored assignment, or 0 between terms.
func (c *Controller) AssignmentBytes() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.term == nil {
		return 0
	}
	return c.term.assignments.Size()
}

func (c *Controller) setTerm(term *Term, store *metastore.Store) {
	c.topics.Set(store)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.term = term
	close(c.changed)
	c.changed = make(chan struct{})
}

// awaitTerm waits for a term that is about to begin: the first one after an election, or the next
// one after a failed write.
func (c *Controller) awaitTerm(ctx context.Context) (*Term, error) {
	for {
		c.mu.Lock()
		term, changed := c.term, c.changed
		c.mu.Unlock()
		if term != nil {
			return term, nil
		}
		if !c.node.IsController() {
			return nil, metastore.ErrNoController
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", metastore.ErrNoController, context.Cause(ctx))
		}
	}
}

type policies struct {
	*access.Policies
	controller *Controller
}

// Change implements api.Policies. Besides the errors of edit and of policy.Store it returns
// metastore.ErrNoController.
func (p policies) Change(ctx context.Context, edit func(next *policy.Policy) error) (*policy.Policy, error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	term, err := p.controller.awaitTerm(ctx)
	if err != nil {
		return nil, err
	}
	return term.changePolicy(ctx, edit)
}
