package peerlink

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

const (
	// probeInterval does not divide a second, so that probes do not keep missing a periodic fault.
	probeInterval = 900 * time.Millisecond
	probeTimeout  = time.Second
	// reportAfter is longer than the controller takes to fence a dead broker.
	reportAfter = 15 * time.Second
	// RerouteAfter is how long a link fails before the broker acts on it.
	RerouteAfter = 5 * time.Second
	// detourTime is how long a link must work before connections return to it.
	detourTime = 5 * time.Minute
)

// DialFunc connects to host:port, as net.Dialer.DialContext does.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// Peer is the process of another broker.
type Peer struct {
	Node        int32
	Incarnation int64
	Address     string
}

// Options are what Links works with. All but Logger are needed, and none may block except Dial.
type Options struct {
	Dial DialFunc // without a relay
	// NewHTTP returns an HTTP/2 client that has this broker's certificate.
	NewHTTP func(DialFunc) *http.Client
	// Peers are the other brokers that are not fenced. Connections are relayed only to them.
	Peers func() []Peer
	// ClientHeard is when a client last showed that this broker is of use without its peers.
	ClientHeard func() time.Time
	Logger      zerolog.Logger
}

// Links are this broker's links to its peers. It is safe for concurrent use.
type Links struct {
	options         Options
	direct, relayed *http.Client

	mu      sync.Mutex
	links   []*link // in the order in which they are probed
	conns   map[*conn]struct{}
	contact contact
	probed  time.Time // when a peer's probe last arrived
}

// link is the direction from this broker to one peer.
type link struct {
	Peer

	direct   Outages
	anyRoute Outages // of both the direct link and the relays
	probing  bool
	detourAt time.Time // when it last failed while a relay worked
}

// New returns links that are not probed before Run.
func New(o Options) *Links {
	l := &Links{options: o, conns: map[*conn]struct{}{}}
	l.direct, l.relayed = o.NewHTTP(l.dialDirect), o.NewHTTP(l.dialRelayed)
	return l
}

// Run probes the links until ctx ends. It then closes the relayed connections.
func (l *Links) Run(ctx context.Context) {
	var probes sync.WaitGroup
	defer l.direct.CloseIdleConnections()
	defer l.closeConns(func(c *conn) bool { return c.relayed })
	defer l.relayed.CloseIdleConnections()
	defer probes.Wait()
	tick := time.NewTicker(probeInterval)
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

// due returns the links that fail, and the next of the others. The number of probes in a healthy
// cluster thus grows with the brokers, and not with their square.
func (l *Links) due() (due []*link) {
	peers, clientHeard := l.options.Peers(), l.options.ClientHeard()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.follow(peers)
	l.contact.hear(clientHeard)
	next := -1
	for i, k := range l.links {
		if k.probing || !slices.Contains(peers, k.Peer) {
			continue
		}
		if k.direct.Current() == 0 {
			if next >= 0 {
				continue
			}
			next = i
		}
		k.probing, due = true, append(due, k)
	}
	if next >= 0 {
		last := l.links[next]
		l.links = append(slices.Delete(l.links, next, next+1), last)
	}
	return due
}

// follow keeps one link for each node id. The history of a fenced process stays, because it may
// return and fail again.
func (l *Links) follow(peers []Peer) {
	for _, p := range peers {
		if i := slices.IndexFunc(l.links, func(k *link) bool { return k.Node == p.Node }); i < 0 {
			l.links = append(l.links, &link{Peer: p})
		} else if l.links[i].Peer != p {
			l.links[i] = &link{Peer: p}
		}
	}
	for _, k := range l.links {
		if !slices.Contains(peers, k.Peer) {
			k.direct.End(time.Now())
			k.anyRoute.End(time.Now())
		}
	}
	l.contact.peers = len(peers)
}

// probe tests a link, and the relays too while the link is in doubt.
func (l *Links) probe(ctx context.Context, k *link) {
	l.mu.Lock()
	began, doubted := time.Now(), k.direct.Current() > 0 || k.direct.recur()
	l.mu.Unlock()
	var relays sync.WaitGroup
	relayed := false
	if doubted {
		relays.Go(func() { relayed = l.ping(ctx, l.relayed, k.Address) })
	}
	direct := l.ping(ctx, l.direct, k.Address)
	relays.Wait()
	if ctx.Err() != nil {
		return
	}
	l.mu.Lock()
	before := k.detour()
	k.record(began, direct, relayed)
	detour := k.detour()
	l.mu.Unlock()
	if detour && !before {
		l.options.Logger.Warn().Int32("broker", k.Node).Str("address", k.Address).
			Msg("the link to a broker fails; connections to it go through another broker")
		l.closeConns(func(c *conn) bool { return c.address == k.Address && !c.relayed })
	}
	if direct && !detour {
		l.closeConns(func(c *conn) bool { return c.address == k.Address && c.relayed && time.Since(c.opened) >= detourTime })
	}
}

func (k *link) record(began time.Time, direct, relayed bool) {
	k.probing = false
	if direct {
		k.direct.End(time.Now())
	} else {
		k.direct.Fail(began)
	}
	if direct || relayed {
		k.anyRoute.End(time.Now())
	} else {
		k.anyRoute.Fail(began)
	}
	if !direct && relayed && k.direct.Persist(RerouteAfter) {
		k.detourAt = time.Now()
	}
}

// detour reports whether connections avoid the link.
func (k *link) detour() bool { return time.Since(k.detourAt) < detourTime }

// ping takes any response for success, because older releases do not know the path.
func (l *Links) ping(ctx context.Context, client *http.Client, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+address+Path, nil)
	if err != nil {
		return false
	}
	response, err := client.Do(request)
	if err != nil {
		return false
	}
	_ = response.Body.Close()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.contact.hearPeer()
	return true
}

// Fault is a link that keeps failing.
type Fault struct {
	Node    int32
	Relayed bool // another broker carries its connections
}

// Faults lists the links to brokers that are not fenced, by node id.
func (l *Links) Faults() (faults []Fault) {
	peers := l.options.Peers()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, k := range l.links {
		if slices.Contains(peers, k.Peer) && k.direct.Persist(reportAfter) {
			faults = append(faults, Fault{Node: k.Node, Relayed: k.detour() && !k.anyRoute.Persist(RerouteAfter)})
		}
	}
	slices.SortFunc(faults, func(a, b Fault) int { return cmp.Compare(a.Node, b.Node) })
	return faults
}

// Address returns the peer address of a broker, unless it is fenced or no route to it works now.
func (l *Links) Address(node int32) (address string, reachable bool) {
	peers := l.options.Peers()
	i := slices.IndexFunc(peers, func(p Peer) bool { return p.Node == node })
	if i < 0 {
		return "", false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return peers[i].Address, !slices.ContainsFunc(l.links, func(k *link) bool { return k.Peer == peers[i] && k.anyRoute.Current() >= minOutage })
}

// ReachesNoPeer reports whether this broker keeps failing to reach each of several peers. With one
// peer, the fault may as well be that peer's.
func (l *Links) ReachesNoPeer() bool {
	peers := l.options.Peers()
	l.mu.Lock()
	defer l.mu.Unlock()
	failing := 0
	for _, k := range l.links {
		if slices.Contains(peers, k.Peer) && k.anyRoute.Persist(RerouteAfter) {
			failing++
		}
	}
	return failing > 1 && failing == len(peers)
}

// Unstable reports whether this broker keeps losing contact with all peers and clients at once.
func (l *Links) Unstable() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.contact.outages.recur()
}

// Probed is when a peer last showed that it reaches this broker.
func (l *Links) Probed() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.probed
}
