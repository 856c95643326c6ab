package peerlink

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-controller/active"
)

// Path is where a broker answers probes.
const Path = "/kaas.peer.v1/link"

// DialFunc connects to host:port, as net.Dialer.DialContext does.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// Peer is the process of another broker.
type Peer struct {
	Node        int32
	Incarnation int64
	Address     string
	// Settling means that Address may resolve to its previous process. Its link reports no loss,
	// and is measured anew afterwards.
	Settling bool
}

// Options are what Links works with. All are needed.
type Options struct {
	Dial DialFunc
	// DialTLS is Links.Dial with this broker's certificate, and without HTTP/2.
	DialTLS DialFunc
	// Peers are the other brokers that are not fenced. It must not block.
	Peers func() []Peer
}

// Links are this broker's links to its peers. It is safe for concurrent use.
type Links struct {
	options Options
	client  *http.Client

	mu     sync.Mutex
	links  []*link   // in the order in which they are probed
	probed time.Time // when a peer's probe last arrived
	// spawn starts a goroutine that Run stops and waits for. It is nil unless Run is running.
	spawn func(func(context.Context))
}

// link is the direction from this broker to one peer.
type link struct {
	Peer

	meter    evidence.Meter
	failures int // of its last probes, in a row

	pinging  bool        // Links.sharePings is running
	nextPing *sharedPing // has not begun; nil while no caller of Silent waits for it
}

// down is not caused by one lost packet.
func (k *link) down() bool { return k.failures > 1 }

// New returns links that are not probed before Run.
func New(o Options) *Links {
	// HTTP/2 would ping the idle connection of each pair of brokers, which is quadratic traffic.
	return &Links{options: o, client: &http.Client{Transport: &http.Transport{DialTLSContext: o.DialTLS}}}
}

// Dial connects to a peer port. It always fails with a *net.OpError, which tells callers that nothing
// was sent.
func (l *Links) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, active.ProbeInterval)
	defer cancel()
	c, err := l.options.Dial(ctx, network, address)
	if _, is := errors.AsType[*net.OpError](err); err != nil && !is {
		err = &net.OpError{Op: "dial", Net: network, Err: err}
	}
	return c, err
}

// Run probes the links until ctx ends.
func (l *Links) Run(ctx context.Context) {
	var probes sync.WaitGroup
	defer l.client.CloseIdleConnections()
	defer probes.Wait()
	l.setSpawn(func(work func(context.Context)) { probes.Go(func() { work(ctx) }) })
	defer l.setSpawn(nil)
	tick := time.NewTicker(evidence.Round)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		for _, due := range l.due() {
			probes.Go(func() { l.probe(ctx, due) })
		}
	}
}

func (l *Links) setSpawn(spawn func(func(context.Context))) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.spawn = spawn
}

// due returns the links that have lost time, and the next of the others. The number of probes in a
// healthy cluster thus grows with the brokers, and not with their square.
func (l *Links) due() (due []*link) {
	peers := l.options.Peers()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.follow(peers)
	next := -1
	for i, k := range l.links {
		switch {
		case !slices.Contains(peers, k.Peer):
			k.failures = 0
		case !k.meter.Read().Last.IsZero():
			due = append(due, k)
		case next < 0:
			next, due = i, append(due, k)
		}
	}
	if next >= 0 {
		last := l.links[next]
		l.links = append(slices.Delete(l.links, next, next+1), last)
	}
	return due
}

// follow keeps one link for each node id. The losses of a fenced process stay until another one
// starts, because it may return and fail again.
func (l *Links) follow(peers []Peer) {
	for _, p := range peers {
		if i := slices.IndexFunc(l.links, func(k *link) bool { return k.Node == p.Node }); i < 0 {
			l.links = append(l.links, &link{Peer: p})
		} else if l.links[i].Peer != p {
			l.links[i] = &link{Peer: p}
		} else {
			continue
		}
		l.links = slices.DeleteFunc(l.links, func(k *link) bool {
			return !k.down() && !slices.ContainsFunc(peers, func(p Peer) bool { return p.Node == k.Node })
		})
		// The controller compares the links, and the new one has not seen their past outages.
		for _, k := range l.links {
			if !k.down() {
				k.meter = evidence.Meter{}
			}
		}
	}
}

func (l *Links) probe(ctx context.Context, k *link) {
	began := time.Now()
	answered := l.ping(ctx, k.Address)
	if ctx.Err() != nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	// A round trip waits for the CPU at both ends, so a probe's first part is no loss of the link.
	lostFrom := began.Add(3 * evidence.Late)
	if answered {
		k.failures = 0
	} else {
		k.failures++
		if k.down() {
			lostFrom = time.Now().Add(-evidence.Round)
		}
	}
	if time.Since(lostFrom) > 0 || !answered {
		k.meter.Add(lostFrom)
	}
}

// ping takes any response for success, because it tests only the link.
func (l *Links) ping(ctx context.Context, address string) (answered bool) {
	ctx, cancel := context.WithTimeout(ctx, evidence.Round)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+address+Path, nil)
	if err != nil {
		return false
	}
	response, err := l.client.Do(request)
	if err != nil {
		return false
	}
	_ = response.Body.Close()
	return true
}

// ServeHTTP serves Path. Its caller must authenticate the other broker.
func (l *Links) ServeHTTP(http.ResponseWriter, *http.Request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.probed = time.Now()
}

// Loss is what the link to a broker has lost.
type Loss struct {
	evidence.Reading

	Node int32
}

// Losses lists the links with a loss that lead to brokers that are not fenced, by node id.
func (l *Links) Losses() (losses []Loss) {
	peers := l.options.Peers()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, k := range l.links {
		if r := k.meter.Read(); r.Lost > 0 && !k.Settling && slices.Contains(peers, k.Peer) {
			losses = append(losses, Loss{r, k.Node})
		}
	}
	slices.SortFunc(losses, func(a, b Loss) int { return cmp.Compare(a.Node, b.Node) })
	return losses
}

// Address returns the peer address of a broker, unless it is fenced or its link is down.
func (l *Links) Address(node int32) (address string, reachable bool) {
	peers := l.options.Peers()
	i := slices.IndexFunc(peers, func(p Peer) bool { return p.Node == node })
	if i < 0 {
		return "", false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return peers[i].Address, !slices.ContainsFunc(l.links, func(k *link) bool { return k.Peer == peers[i] && k.down() })
}

// Probed is when a peer last showed that it reaches this broker.
func (l *Links) Probed() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.probed
}
