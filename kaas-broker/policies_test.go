package broker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// administrator is who changes policies in these tests.
var administrator = auth.Subject{Principal: "User:ada", Groups: []string{"Group:ops"}, Addr: netip.MustParseAddr("192.0.2.7")}

// ruled are brokers of one cluster, in virtual time.
type ruled struct {
	t       *testing.T
	network *memnet.Network
	server  *fileserver.Server
	bulk    func(node int) vfs.FS // a further volume as a broker sees it; nil: there is none
	// beforeCall may delay a call to the data volume. It is set before a broker starts.
	beforeCall func(vfs.Op)
	wrap       func(node int, inner vfs.FS) vfs.FS // puts faults in front of a broker's volumes; may be nil
	adjust     func(node int, o *Options)          // changes a broker's options; may be nil
	settings   []string                            // further arguments
	single     bool                                // the only broker runs without a node id
	overrides  []string                            // settings of all brokers
	work       sync.WaitGroup
	nodes      []*node
}

type node struct {
	term atomic.Pointer[Term] // its latest as controller
	*Broker
	host   *memnet.Host
	stop   context.CancelFunc
	killed atomic.Bool
	exited atomic.Bool
	served map[int16]protocol.StartFunc // by API key
}

func (n *node) member() *cluster.Member { return n.cluster.(*cluster.Member) }

// start starts a broker, whose network is cut from those that are named.
func (r *ruled) start(cut ...*node) *node {
	r.t.Helper()
	return r.startAs(len(r.nodes), cut...)
}

// startAs is start with a node id, which may be that of an earlier broker. The address is new.
func (r *ruled) startAs(id int, cut ...*node) *node {
	r.t.Helper()
	ip := fmt.Sprint("10.0.0.", len(r.nodes)+1)
	n := &node{host: r.network.Host(ip), served: map[int16]protocol.StartFunc{}}
	for _, other := range cut {
		r.network.Cut(n.host, other.host)
	}
	arguments := []string{"--listeners", "PLAINTEXT://" + ip + ":9092", "--health-addr", "off", "--data-dir", "/in-memory"}
	// The simulated file server copies a file at each write, so the default reserve would dominate.
	arguments = append(arguments, "--override", "kaas.storage.reserve.bytes=65536")
	if !r.single {
		arguments = append(arguments, "--node-id", fmt.Sprint(id))
	}
	for _, override := range r.overrides {
		arguments = append(arguments, "--override", override)
	}
	if r.bulk != nil {
		arguments = append(arguments, "--log-dirs", "bulk=/bulk")
	}
	c, err := config.Load(config.Input{Args: append(arguments, r.settings...)})
	if err != nil {
		r.t.Fatal(err)
	}
	var ctx context.Context
	ctx, n.stop = context.WithCancel(context.Background())
	number, beforeCall := len(r.nodes), r.beforeCall
	options := Options{
		OpenVolume: func(config.Volume) (vfs.FS, error) { return r.bulk(number), nil },
		Config:     c, Memory: r.server.Client(ip).Process(ip), Listen: n.host.Listen,
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			if n.killed.Load() { // or it would rejoin while its goroutines end
				return nil, errors.New("killed")
			}
			return n.host.Dial(ctx, network, address)
		},
		Elected: func(_ context.Context, term *Term) { n.term.Store(term) },
		WrapAPI: func(api protocol.API) protocol.API {
			n.served[api.Key] = api.Start
			return api
		},
		WrapFS: func(inner vfs.FS) vfs.FS {
			if r.wrap != nil {
				inner = r.wrap(id, inner)
			}
			return vfs.NewFault(inner, func(op vfs.Op) error {
				if n.killed.Load() {
					return errors.New("killed")
				}
				if !op.After {
					time.Sleep(100 * time.Microsecond)
					if beforeCall != nil {
						beforeCall(op)
					}
				}
				return nil
			})
		},
	}
	if r.adjust != nil {
		r.adjust(id, &options)
	}
	n.Broker, err = Open(ctx, options)
	if err != nil {
		r.t.Fatal(err)
	}
	if n.policies.Current().Generation == 0 {
		r.t.Errorf("broker %d serves clients before it knows their rights", len(r.nodes))
	}
	r.nodes = append(r.nodes, n)
	r.work.Go(func() {
		_ = n.Run(ctx)
		n.exited.Store(true)
	})
	return n
}

// end stops all brokers in order.
func (r *ruled) end() {
	for i, n := range r.nodes {
		for _, other := range r.nodes[:i] {
			r.network.Mend(n.host, other.host)
		}
		n.stop()
	}
	r.work.Wait()
}

// request sends a request of the administrator to a broker's handler.
func (r *ruled) request(at *node, request kmsg.Request) kmsg.Response {
	r.t.Helper()
	reply, err := at.served[request.Key()](r.t.Context(), &protocol.Request{
		Header: codec.RequestHeader{Key: request.Key(), Version: request.GetVersion()}, Message: request, Received: time.Now(),
		Conn: protocol.NewConn(protocol.ConnInfo{Listener: "PLAINTEXT", Subject: administrator}),
	})(r.t.Context())
	must.Succeed(r.t, err)
	return reply.Message
}

// authorizeAdministrator allows changing ACLs only with the administrator's group and address, so
// that a forwarded request must carry both.
func (r *ruled) authorizeAdministrator(controller *node) {
	r.t.Helper()
	_, err := controller.cluster.Policies().Change(r.t.Context(), func(next *policy.Policy) error {
		next.Rules = append(next.Rules, auth.Rule{
			Resource: auth.Cluster, Name: auth.ClusterName, Pattern: auth.Literal, Principal: administrator.Groups[0],
			Host: administrator.Addr.String(), Operation: auth.Alter, Permission: auth.Allow,
		})
		return nil
	})
	must.Succeed(r.t, err)
}

// allow creates an ACL through a broker. It retries while the outcome is unknown because the
// controller has died.
func (r *ruled) allow(at *node, topic string) {
	r.t.Helper()
	request := &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: topic, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:bob", Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}}
	err := error(kerr.RequestTimedOut)
	for attempt := 0; errors.Is(err, kerr.RequestTimedOut) && attempt < 30; attempt++ {
		err = kerr.ErrorForCode(r.request(at, request).(*kmsg.CreateACLsResponse).Results[0].ErrorCode)
	}
	must.Succeed(r.t, err)
}

func (r *ruled) expect(topics string, of ...*node) {
	r.t.Helper()
	for i, n := range of {
		var names []string
		for _, rule := range n.policies.Current().Rules {
			if rule.Resource == auth.Topic {
				names = append(names, rule.Name)
			}
		}
		if got := strings.Join(names, " "); got != topics {
			r.t.Errorf("broker %d has rules for %q, want %q", i, got, topics)
		}
	}
}

// Any broker takes a change. When it is answered all brokers work by it, and it outlives the
// controller.
func TestPoliciesReachAllBrokers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &ruled{t: t, network: memnet.New(), server: fileserver.New(fileserver.Policy{})}
		defer time.Sleep(time.Minute) // lets abandoned connections end too
		defer r.end()
		r.overrides = []string{"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
		for range 3 {
			r.start()
		}
		var followed []int
		r.nodes[1].policies.Follow(func(p *policy.Policy) { followed = append(followed, len(p.Rules)) })
		time.Sleep(20 * time.Second)
		r.authorizeAdministrator(r.nodes[0])
		want := ""
		for i, n := range r.nodes {
			want = strings.TrimSpace(fmt.Sprint(want, " topic-", i))
			r.allow(n, fmt.Sprint("topic-", i))
			r.expect(want, r.nodes...)
		}
		if fmt.Sprint(followed[len(followed)-4:]) != "[1 2 3 4]" {
			t.Errorf("followers saw %v rules", followed)
		}

		// An isolated broker reads the file, so that users can authenticate.
		r.expect(want, r.start(r.nodes...))

		var left []*node
		for _, n := range r.nodes[:3] {
			if n.cluster.IsController() {
				n.host.Kill()
				n.killed.Store(true)
				n.stop()
			} else {
				left = append(left, n)
			}
		}
		if len(left) != 2 {
			t.Fatalf("%d brokers are left", len(left))
		}
		r.expect(want, left...)
		r.allow(left[0], "later")
		r.expect(want+" later", left...)

		r.end()
		r.expect(want+" later", r.start())
	})
}
