package clientconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// Cluster is a Kafka, and how to reach it.
type Cluster struct {
	// Servers are its bootstrap servers, each as HOST:PORT.
	Servers []string
	// ClientConfig says how to connect.
	ClientConfig *File
	// StartTimeout returns how long Connect waits for brokers that are starting; nil: not at all.
	StartTimeout func() time.Duration
	// Notice is called if that wait is noticeable, or in vain. It must be set with StartTimeout.
	Notice func(text string)
	// Connected is called when a broker has answered, each time. It may be nil.
	Connected func()
}

// metadataAge is how long cached metadata is used. With the default, a retry would find the same
// former leader or controller for five seconds.
const metadataAge = 100 * time.Millisecond

// startBackoff is the time between two attempts to reach a broker that is starting, and quietAttempts
// is how many of them fail without a notice.
const startBackoff, quietAttempts = 100 * time.Millisecond, 3

// Connect returns a client that a broker has answered. The error says what to do.
func (c Cluster) Connect(ctx context.Context) (*kgo.Client, error) {
	client, err := c.connect(ctx)
	if c.StartTimeout == nil {
		return client, err
	}
	waiting, cancel := context.WithTimeout(ctx, c.StartTimeout())
	defer cancel()
	for attempts := 1; mayBeStarting(err); attempts++ {
		if attempts == quietAttempts {
			c.Notice(fmt.Sprintf("waiting up to %v for a broker to start at %s", c.StartTimeout(), strings.Join(c.Servers, ", ")))
		}
		last := err
		if retry.Sleep(waiting, startBackoff) != nil {
			break
		}
		if client, err = c.connect(ctx); err != nil && ctx.Err() != nil { // it was cut short
			return nil, last
		}
	}
	if err == nil {
		c.awaitLiveBroker(ctx, client)
	}
	return client, err
}

// awaitLiveBroker waits while the cluster lists no broker, as it does until the first one is unfenced.
// Requests to all brokers would have empty results. It leaves time for a command such as kaas status
// to find the cause.
func (c Cluster) awaitLiveBroker(ctx context.Context, client *kgo.Client) {
	ctx, cancel := context.WithTimeout(ctx, c.StartTimeout()/2)
	defer cancel()
	for len(client.DiscoveredBrokers()) == 0 {
		if retry.Sleep(ctx, startBackoff) != nil {
			c.Notice("warning: the cluster lists no live broker, so results may be incomplete; see kaas status")
			return
		}
		_ = client.Ping(ctx) // it updates the list, and the command reports a lasting failure
	}
}

// mayBeStarting reports whether nothing listens at an address. A broker that has bound its port lets
// clients wait until it is ready.
func mayBeStarting(err error) bool {
	failure, is := errors.AsType[*net.OpError](err)
	return is && failure.Op == "dial" && errors.As(failure, new(*os.SyscallError))
}

func (c Cluster) connect(ctx context.Context) (*kgo.Client, error) {
	options, err := c.ClientConfig.Options(ctx)
	if err != nil {
		return nil, err
	}
	if c.Servers, err = Addresses(c.Servers); err != nil {
		return nil, err
	}
	options = append(options, kgo.MetadataMinAge(metadataAge), kgo.ClientID("kaas"), kgo.DisableClientMetrics())
	clients, err := c.clients(options)
	if err != nil {
		return nil, fmt.Errorf("--bootstrap-server: %w", err)
	}
	client, err := firstToAnswer(ctx, clients)
	if err != nil {
		if c.ClientConfig.isOwner() && errors.Is(err, kerr.IllegalSaslState) {
			return nil, fmt.Errorf("the listener at %s does not use SASL: leave out --data-dir, or name another one with --bootstrap-server", strings.Join(c.Servers, ", "))
		}
		return nil, fmt.Errorf("cannot ask the Kafka at %s: %w (%s)", strings.Join(c.Servers, ", "), err, c.advice(err))
	}
	if c.Connected != nil {
		c.Connected()
	}
	return client, nil
}

// Addresses returns bootstrap servers as HOST:PORT. As Kafka's clients do, it ignores spaces, empty
// entries and a listener's name, as in PLAINTEXT://host:9092: only security.protocol chooses TLS or SASL.
func Addresses(servers []string) (addresses []string, err error) {
	for _, server := range servers {
		if strings.Contains(server, "@") {
			return nil, errors.New("--bootstrap-server: want HOST:PORT without a user; --command-config supplies credentials")
		}
		if _, address, named := strings.Cut(server, "://"); named {
			server = address
		}
		if server = strings.TrimSpace(server); server != "" {
			addresses = append(addresses, server)
		}
	}
	if len(addresses) == 0 {
		return nil, errors.New("--bootstrap-server: no broker is named")
	}
	return addresses, nil
}

// clients returns a client for each bootstrap server. A client with several would use them in
// turn, and wait for a frozen one again and again.
func (c Cluster) clients(options []kgo.Opt) (clients []*kgo.Client, err error) {
	for _, server := range c.Servers {
		client, err := kgo.NewClient(append(slices.Clip(options), kgo.SeedBrokers(server))...)
		if err != nil {
			for _, made := range clients {
				made.Close()
			}
			return nil, err
		}
		clients = append(clients, client)
	}
	return clients, nil
}

// firstToAnswer returns the client whose ping succeeds first, and closes the others.
func firstToAnswer(ctx context.Context, clients []*kgo.Client) (winner *kgo.Client, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs, done := make([]error, len(clients)), make(chan int, len(clients))
	for i, client := range clients {
		go func() { // ends with ctx, or when its client is closed
			// Connect decides how long to wait for a broker that is starting.
			errs[i] = ping(ctx, client, func(err error) bool { return isTransient(err) && !mayBeStarting(err) })
			done <- i
		}()
	}
	for range clients {
		i := <-done
		if errs[i] == nil {
			winner, err = clients[i], nil
			break
		}
		err = cmp.Or(err, errs[i])
	}
	for _, client := range clients {
		if client != winner {
			client.Close()
		}
	}
	return winner, err
}

func (c Cluster) advice(err error) string {
	text := cmp.Or(Advice(err), "--bootstrap-server names another; --command-config supplies credentials")
	if !c.ClientConfig.isOwner() {
		text += "; with access to the data directory of kaas, --data-dir needs no password"
	}
	return text
}
