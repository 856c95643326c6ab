package broker_test

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// administrator is who changes policies in these tests.
var administrator = auth.Subject{Principal: "User:ada", Groups: []string{"Group:ops"}, Addr: netip.MustParseAddr("192.0.2.7")}

// request sends a request of the administrator to a broker's handler.
func (f *fixture) request(at *node, request kmsg.Request) kmsg.Response {
	f.t.Helper()
	return f.requestAs(administrator, at, request)
}

func (f *fixture) requestAs(subject auth.Subject, at *node, request kmsg.Request) kmsg.Response {
	f.t.Helper()
	reply, err := at.served[request.Key()](f.t.Context(), &protocol.Request{
		Header: codec.RequestHeader{Key: request.Key(), Version: request.GetVersion()}, Message: request, Received: time.Now(),
		Conn: protocol.NewConn(protocol.ConnInfo{Listener: "PLAINTEXT", Subject: subject}),
	})(f.t.Context())
	must.Succeed(f.t, err)
	return reply.Message
}

// operate is request for one of kaas's own operations.
func operate[Q, A any](f *fixture, at *node, operation adminapi.Operation[Q, A], request Q) (A, error) {
	f.t.Helper()
	return operation.Result(f.request(at, operation.Request(request, 30*time.Second)))
}

// authorizeAdministrator allows changing ACLs only with the administrator's group and address, so
// that a forwarded request must carry both.
func (f *fixture) authorizeAdministrator(controller *node) {
	f.t.Helper()
	_, err := controller.parts.Cluster.Policies().Change(f.t.Context(), func(next *policy.Policy) error {
		next.Rules = append(next.Rules, auth.Rule{
			Resource: auth.Cluster, Name: auth.ClusterName, Pattern: auth.Literal, Principal: administrator.Groups[0],
			Host: administrator.Addr.String(), Operation: auth.Alter, Permission: auth.Allow,
		})
		return nil
	})
	must.Succeed(f.t, err)
}

// allow creates an ACL through a broker. It retries while the outcome is unknown because the
// controller has died.
func (f *fixture) allow(at *node, topic string) {
	f.t.Helper()
	request := &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: topic, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:bob", Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}}
	err := error(kerr.RequestTimedOut)
	for attempt := 0; errors.Is(err, kerr.RequestTimedOut) && attempt < 30; attempt++ {
		err = kerr.ErrorForCode(f.request(at, request).(*kmsg.CreateACLsResponse).Results[0].ErrorCode)
	}
	must.Succeed(f.t, err)
}

func (f *fixture) expect(topics string, of ...*node) {
	f.t.Helper()
	for _, n := range of {
		var names []string
		for _, rule := range n.parts.Policies.Current().Rules {
			if rule.Resource == auth.Topic {
				names = append(names, rule.Name)
			}
		}
		if got := strings.Join(names, " "); got != topics {
			f.t.Errorf("broker %d has rules for %q, want %q", n.id(), got, topics)
		}
	}
}

// Any broker takes a change. When it is answered all brokers work by it, and it outlives the
// controller.
func TestPoliciesReachAllBrokers(t *testing.T) {
	enableACLs := func(f *fixture) {
		f.overrides = []string{"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
	}
	playStarted(t, 3, enableACLs, func(f *fixture) {
		t := f.t
		var followed []int
		f.nodes[1].parts.Policies.Follow(func(p *policy.Policy) { followed = append(followed, len(p.Rules)) })
		time.Sleep(20 * time.Second)
		f.authorizeAdministrator(f.nodes[0])
		want := ""
		for i, n := range f.nodes {
			want = strings.TrimSpace(fmt.Sprint(want, " topic-", i))
			f.allow(n, fmt.Sprint("topic-", i))
			f.expect(want, f.nodes...)
		}
		if fmt.Sprint(followed[len(followed)-4:]) != "[1 2 3 4]" {
			t.Errorf("followers saw %v rules", followed)
		}

		// An isolated broker reads the file, so that users can authenticate.
		f.cutNext(4, f.nodes...)
		f.expect(want, f.start())

		var left []*node
		for _, n := range f.nodes[:3] {
			if n.parts.Cluster.IsController() {
				n.process.Kill()
			} else {
				left = append(left, n)
			}
		}
		if len(left) != 2 {
			t.Fatalf("%d brokers are left", len(left))
		}
		f.expect(want, left...)
		f.allow(left[0], "later")
		f.expect(want+" later", left...)

		f.End()
		f.expect(want+" later", f.start())
	})
}
