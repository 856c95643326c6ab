package brokertest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testhook"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// run is the time between one start and the next stop.
type run struct {
	broker  *broker.Broker
	process *process
	admin   string       // the address for this package's own requests
	terms   atomic.Int32 // above 0 while the broker is the active controller of a cluster
	stop    context.CancelFunc
	ended   chan error
	hooks   testhook.Hooks
	rolling sync.Mutex // held while Compact changes a partition's configuration
}

// startAnywhere tries ports until one is free.
func (b *Broker) startAnywhere() {
	b.t.Helper()
	var err error
	for range 10 {
		if b.address, err = freeAddress(); err != nil {
			continue
		}
		if err = b.start(); err == nil {
			return
		}
		if busy := (*net.OpError)(nil); !errors.As(err, &busy) {
			break // the configuration, not the port
		}
	}
	b.t.Fatalf("start broker: %v", err)
}

// The ports lie below those that systems give to outgoing connections: while the broker is stopped,
// a client that dials it again and again could otherwise be given its port, and be connected to
// itself.
const (
	firstPort = 20_000
	ports     = 12_000
)

// freeAddress finds an address that no process listens on.
func freeAddress() (string, error) {
	address := net.JoinHostPort(host, strconv.Itoa(firstPort+rand.IntN(ports)))
	probe, err := net.Listen("tcp", address) //nolint:noctx // binding does not block
	if err != nil {
		return "", err
	}
	return address, probe.Close()
}

func (b *Broker) start() error {
	c, err := b.config()
	if err != nil {
		return err
	}
	c.Shutdown.Linger = 0 // it would add a second to each Stop
	r := &run{process: newProcess(), admin: b.address, ended: make(chan error, 1)}
	o := broker.Options{
		Config:  c,
		Version: "test",
		Logger:  b.logger(r.process),
		Memory:  b.memory,
		Listen:  r.process.listen,
		Dial:    r.process.dial,
		WrapFS:  func(fs vfs.FS) vfs.FS { return r.process.files(b.files.wrap(fs)) },
		WrapAPI: b.rules.wrap,
	}
	if b.cluster != nil {
		o.Elected = r.elected
	}
	if b.settings.remote != nil {
		o.OpenRemoteStore = b.settings.openRemoteStore
	}
	opening, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if r.broker, err = broker.Open(testhook.With(opening, &r.hooks), o); err != nil {
		return err
	}
	if b.settings.secured() {
		r.admin = r.broker.Addr(adminListener).String()
	}
	var running context.Context
	running, r.stop = context.WithCancel(context.Background())
	go func() { r.ended <- r.broker.Run(running) }()
	if b.clusterID == "" {
		b.id, b.clusterID = c.BrokerID, r.broker.ClusterID()
	}
	b.running.Store(r)
	return nil
}

// logger falls silent when the process is killed: the errors that follow are not the test's concern.
func (b *Broker) logger(p *process) zerolog.Logger {
	fields := zerolog.New(b.log).Level(b.settings.level).With().Timestamp()
	if b.cluster != nil {
		fields = fields.Int32("broker_id", b.id)
	}
	return fields.Logger().Hook(zerolog.HookFunc(func(e *zerolog.Event, _ zerolog.Level, _ string) {
		if p.err() != nil {
			e.Discard()
		}
	}))
}

func (r *run) elected(ctx context.Context, _ declare.Term) {
	r.terms.Add(1)
	defer r.terms.Add(-1)
	<-ctx.Done()
}

// cutOff kills the process. It returns an error if the broker had already ended by itself.
func (r *run) cutOff() error {
	defer r.process.kill()
	select {
	case err := <-r.ended:
		r.ended <- err
		return fmt.Errorf("it ended by itself: %w", err)
	default:
		return nil
	}
}

// exitTimeout is how long a killed member of a cluster gets to end by itself.
const exitTimeout = 5 * time.Second

// reap waits for the goroutines of a killed broker. A member of a cluster ends by itself, because
// its peer listener is closed. If it were stopped first, it would wait for a handover that it cannot
// make.
func (r *run) reap(member bool) {
	defer r.stop()
	if member {
		defer time.AfterFunc(exitTimeout, r.stop).Stop()
	} else {
		r.stop()
	}
	<-r.ended //nolint:errcheck // how a killed broker ends is of no interest
}
