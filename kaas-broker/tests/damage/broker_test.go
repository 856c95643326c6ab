package damage

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The volumes. The cluster directory is on the first.
const (
	dataVolume = "data"
	bulkVolume = "bulk"
)

type volumes map[string]vfs.FS

const startTimeout = 30 * time.Second

// running is a cluster of one broker, so that the files of a cluster exist.
type running struct {
	*client
	broker *broker.Broker
	stop   func() error
}

// start returns when the broker is ready, or has had the time for it.
func start(on volumes, log *warnings, overrides ...string) (*running, error) {
	c := testcluster.Start(unjudged{}, testcluster.Options{
		Brokers: 1, Volumes: []string{bulkVolume},
		Settings: append(overrides, "kaas.storage.reserve.bytes=8192", "auto.create.topics.enable=false",
			"authorizer.class.name="+config.StandardAuthorizer, "super.users=User:ANONYMOUS"),
		Adjust: func(_ *testcluster.Process, o *broker.Options) {
			o.Logger = zerolog.New(log).Level(zerolog.WarnLevel)
			o.Memory, o.OpenVolume = on[dataVolume], func(v config.Volume) (vfs.FS, error) { return on[v.Name], nil }
		},
	})
	p := c.Process(1)
	stop := func() error {
		defer time.Sleep(backoff) // lets the reads of its connections return
		defer p.Kill()
		return p.Stop()
	}
	opening, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	if err := p.AwaitOpen(opening); err != nil {
		_ = stop() // returns the same error
		return nil, err
	}
	for p.Broker().Ready() != nil && opening.Err() == nil {
		time.Sleep(backoff)
	}
	conn, err := c.Client(1)(context.Background(), "tcp", p.Address())
	if err != nil {
		return nil, errors.Join(err, stop())
	}
	return &running{&client{rawconn.New(conn, "damage")}, p.Broker(), stop}, nil
}

// unjudged ignores a broker that ends: on damaged volumes it may, and stop returns its error.
type unjudged struct{}

func (unjudged) Errorf(string, ...any) {}

// expectProblemIfFailed wants a listed problem if the broker has failed a request.
func (r *running) expectProblemIfFailed(t *testing.T, seen facts) {
	for name, f := range seen {
		// A transaction is unknown once an operator has accepted the loss of its coordinator.
		answered := f.err == nil || errors.Is(f.err, kerr.TransactionalIDNotFound) || errors.Is(f.err, kerr.InvalidProducerIDMapping)
		if !answered && r.broker.Report().Status == "ok" {
			t.Errorf("no problem is listed, although a client fails: %s: %v", name, f.err)
			return
		}
	}
}

// finish stops the broker, and adds to the log what /healthz says and why the broker has failed.
func (r *running) finish(log *warnings) {
	report := r.broker.Report()
	fmt.Fprintln(log, report.PartitionsFailed, report.OfflineVolumes, report.Problems)
	if err := r.stop(); err != nil {
		fmt.Fprintln(log, err)
	}
}

// warnings collects what a broker tells its operator.
type warnings struct {
	mutex sync.Mutex
	text  strings.Builder
}

func (w *warnings) Write(p []byte) (int, error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.text.Write(p)
}

func (w *warnings) String() string {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.text.String()
}
