package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/wakeup"
)

const (
	// usualConnected is the default of -connected.
	usualConnected = 2000
	// keepAliveEvery keeps brokers from closing the connection of a watcher as idle.
	keepAliveEvery = time.Minute
	// refreshTimeout is the request timeout of the Java client.
	refreshTimeout = 30 * time.Second
)

// connectedClients stand for thousands of idle franz-go clients. Each of those has a connection to
// every broker, and asks for Metadata as soon as one breaks. Real ones would take the processor
// from the brokers. So each client here has one bare connection, and decodes no Metadata response.
// One watcher for each broker tells all of them when its connection breaks.
type connectedClients struct {
	addresses []string
	request   *kmsg.MetadataRequest // is only read
	broken    wakeup.Signal

	mu      sync.Mutex
	figures refreshFigures
}

// connectClients returns when the clients of -connected have their connections.
func (c *busyCluster) connectClients(ctx context.Context, topic string) error {
	if c.flags.connected == 0 {
		return nil
	}
	clients := &connectedClients{addresses: c.cluster.addresses(), request: kmsg.NewPtrMetadataRequest()}
	clients.request.Version = metadataVersion
	clients.request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	for i := range c.flags.connected {
		broker := i % len(clients.addresses)
		conn, err := dialAsFranz(ctx, clients.addresses[broker])
		if err != nil {
			return fmt.Errorf("connect client %d: %w", i, err)
		}
		c.running.Go(func() { clients.run(ctx, conn, broker) })
	}
	for _, address := range clients.addresses {
		c.running.Go(func() { clients.watch(ctx, address) })
	}
	c.connected = clients
	return nil
}

// franzConn is a connection on which the client has named franz-go as its software.
type franzConn struct {
	*rawconn.Conn
	close func()
}

// dialAsFranz returns a connection that is closed when ctx ends.
func dialAsFranz(ctx context.Context, address string) (*franzConn, error) {
	socket, err := rawconn.Dial(address, "connected", refreshTimeout)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = socket.Close() })
	conn := &franzConn{Conn: socket, close: func() {
		stop()
		_ = socket.Close()
	}}
	if err := conn.greet(); err != nil {
		conn.close()
		return nil, err
	}
	return conn, nil
}

func (c *franzConn) greet() error {
	return c.exchange(&kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "kgo", ClientSoftwareVersion: "1"})
}

func (c *franzConn) exchange(request kmsg.Request) error {
	if err := c.Send(request); err != nil {
		return err
	}
	_, err := c.Receive(refreshTimeout)
	return err
}

// watch announces each break of a connection to one broker, until ctx ends.
func (c *connectedClients) watch(ctx context.Context, address string) {
	for sleep(ctx, lookEvery) == nil {
		conn, err := dialAsFranz(ctx, address)
		if err != nil {
			continue
		}
		for err == nil {
			_, err = conn.Receive(keepAliveEvery)
			if errors.Is(err, os.ErrDeadlineExceeded) {
				err = conn.greet()
			}
		}
		conn.close()
		c.broken.Notify()
	}
}

// run is one client. It refreshes its metadata after each break, until ctx ends.
func (c *connectedClients) run(ctx context.Context, conn *franzConn, broker int) {
	for {
		select {
		case <-c.broken.Next():
		case <-ctx.Done():
			return
		}
		began := time.Now()
		err := conn.exchange(c.request)
		// Its own broker may be the one that has failed, or may have closed the connection as idle.
		for tries := 0; err != nil && tries < len(c.addresses) && ctx.Err() == nil; tries++ {
			broker = (broker + 1) % len(c.addresses)
			var next *franzConn
			if next, err = dialAsFranz(ctx, c.addresses[broker]); err == nil {
				conn.close()
				conn = next
				err = conn.exchange(c.request)
			}
		}
		c.note(time.Since(began), err)
	}
}

func (c *connectedClients) note(took time.Duration, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		c.figures.Unanswered++
		return
	}
	c.figures.Answered++
	c.figures.LongestSeconds = max(c.figures.LongestSeconds, took.Seconds())
}

// collect returns the refreshes that have ended since its last call, or nil if there are none.
func (c *connectedClients) collect() *refreshFigures {
	c.mu.Lock()
	defer c.mu.Unlock()
	figures := c.figures
	c.figures = refreshFigures{}
	if figures == (refreshFigures{}) {
		return nil
	}
	return &figures
}

// refreshFigures describe the Metadata requests of the connected clients in one workload.
type refreshFigures struct {
	Answered       int     `json:"answered"`
	Unanswered     int     `json:"unanswered"`
	LongestSeconds float64 `json:"longest_s"`
}

// noteRefreshes adds to a measurement what the connected clients went through, if there are any.
func (b *testbed) noteRefreshes(m *measurement) {
	if b.clients == nil || b.clients.connected == nil {
		return
	}
	m.Refreshes = b.clients.connected.collect()
	if r := m.Refreshes; r != nil {
		b.sayf("    connected clients: %d refreshes, the longest %.2f s, %d unanswered", r.Answered, r.LongestSeconds, r.Unanswered)
	}
}
