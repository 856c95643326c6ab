package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"
)

const (
	workHandshakes = "handshakes"

	tlsClients     = 2000
	stalledClients = 1000
	// setupTimeout is the Java client's socket.connection.setup.timeout.ms.
	setupTimeout = 10 * time.Second
)

func (r *overloadRun) handshakes(ctx context.Context) (err error) {
	controller, err := r.controller()
	if err != nil {
		return err
	}
	follower := controller % clusterSize
	release, err := limitToQuarterCore(r.cluster.brokers[follower].number)
	if err != nil {
		return fmt.Errorf("limit a broker's CPU with a cgroup: %w", err)
	}
	defer func() { err = errors.Join(err, release()) }()
	address := r.tls.addresses[follower]
	// Verifying would only take processor time from the brokers.
	config := &tls.Config{InsecureSkipVerify: true}
	storm := r.timed(3*time.Minute, func(ctx context.Context) error {
		for i := range r.flags.sized(stalledClients) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			if err != nil {
				return err
			}
			defer conn.Close()
			if i%2 == 0 { // the others stall before their ClientHello
				r.running.Go(func() { _ = tls.Client(neverReading{conn, ctx.Done()}, config).HandshakeContext(ctx) })
			}
		}
		var clients sync.WaitGroup
		for range r.flags.sized(tlsClients) {
			clients.Go(func() { connectTLS(ctx, address, config) })
		}
		clients.Wait()
		return ctx.Err()
	})
	return r.observe(ctx, false, storm, func(ctx context.Context) error { return sleep(ctx, r.flags.duration) })
}

// connectTLS retries until a handshake succeeds. The connection stays open until ctx ends.
func connectTLS(ctx context.Context, address string, config *tls.Config) {
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: setupTimeout}, Config: config}
	for sleep(ctx, trafficRetry) == nil {
		if conn, err := dialer.DialContext(ctx, "tcp", address); err == nil {
			context.AfterFunc(ctx, func() { conn.Close() })
			return
		}
	}
}

type neverReading struct {
	net.Conn
	done <-chan struct{}
}

func (n neverReading) Read([]byte) (int, error) {
	<-n.done
	return 0, net.ErrClosed
}

// limitToQuarterCore moves a process into a new cgroup. The process keeps its GOMAXPROCS.
func limitToQuarterCore(pid int) (release func() error, err error) {
	root, quota := "/sys/fs/cgroup/cpu", "cpu.cfs_quota_us"
	if _, err := os.Stat(filepath.Join(root, quota)); err != nil {
		root, quota = "/sys/fs/cgroup", "cpu.max"
	}
	group, err := os.MkdirTemp(root, "kaas-bench-")
	if err != nil {
		return nil, err
	}
	join := func(group string) error {
		return os.WriteFile(filepath.Join(group, "cgroup.procs"), []byte(strconv.Itoa(pid)), 0o600)
	}
	release = func() error { return errors.Join(join(root), os.Remove(group)) }
	if err := errors.Join(os.WriteFile(filepath.Join(group, quota), []byte("25000"), 0o600), join(group)); err != nil {
		return nil, errors.Join(err, release())
	}
	return release, nil
}
