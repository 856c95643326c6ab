package session_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"
	"connectrpc.com/grpcreflect"
	"github.com/rs/zerolog"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/session"
)

const (
	listBrokers   = controllerv1.ControllerServiceListBrokersProcedure
	getHeartbeats = controllerv1.HeartbeatServiceGetHeartbeatsProcedure
)

// mount serves all services of c.
func mount(t *testing.T, c *controller, trust *tls.Config) (stop func()) {
	t.Helper()
	listener, err := c.host.Listen(t.Context(), c.address())
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	c.server.Mount(mux)
	return start(t, func(ctx context.Context) error { return session.Serve(ctx, listener, mux, trust, zerolog.Nop()) })
}

// follow starts a broker that has a session with c, and returns its server.
func follow(t *testing.T, network *memnet.Network, c *controller) (*broker, *controller) {
	t.Helper()
	b := newBroker(t, network, c)
	start(t, b.Run)
	follower := &controller{node: node, host: b.host, current: c.newest()}
	follower.server = session.NewServer(session.ServerOptions{
		Current: follower.newest, Controller: b.options.Controller, IsActive: func() bool { return false },
		Session: func() *session.Client { return b.Client },
	})
	mount(t, follower, nil)
	synctest.Wait()
	return b, follower
}

// expectJSON posts body to c and looks for parts of the compacted answer. A part that begins with
// "!" must be missing.
func expectJSON(t *testing.T, c *controller, procedure, body string, status int, parts ...string) {
	t.Helper()
	client := session.NewHTTPClient(nil, c.host.Dial)
	defer client.CloseIdleConnections()
	response, err := client.Post("http://"+c.address()+procedure, "application/json", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	raw, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := json.Marshal(json.RawMessage(raw))
	if err != nil || response.StatusCode != status {
		t.Fatalf("%s %s: status %d, %v: %s", procedure, body, response.StatusCode, err, raw)
	}
	for _, part := range parts {
		if text, missing := strings.CutPrefix(part, "!"); strings.Contains(string(answer), text) == missing {
			t.Errorf("%s %s: want %s in %s", procedure, body, part, answer)
		}
	}
}

func TestEveryBrokerShowsHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		kept := &memoryStore{current: assignment.With(assignment.Assignment{Version: assignment.Version{Epoch: 5, Generation: 1}, Controller: 1}, nil)}
		c := deskOf(kept.current)
		c.node, c.host = 1, network.Host("10.0.0.1")
		elected := active.New(active.Options{Node: 1, Assignments: kept, DirectoryHeartbeats: func() []active.DirectoryHeartbeat { return nil }})
		c.server.Open(elected, kept.Current, c.decided)
		start(t, elected.Run)
		stop := mount(t, c, nil)
		start(t, newLeader(1, c.host, c).Run)
		b, follower := follow(t, network, c)

		// The report at 1 s takes 30 ms. The controller echoes that, and the report at 2 s has it.
		b.say(active.Report{Applied: assignment.Version{Epoch: 5, Generation: 1}, Stalled: true})
		time.Sleep(999 * time.Millisecond)
		network.Cut(b.host, c.host)
		time.Sleep(31 * time.Millisecond)
		network.Mend(b.host, c.host)
		synctest.Wait()
		kept.Tell(func(d *assignment.Draft) { d.Put(topic("orders", 0)) })
		time.Sleep(1220 * time.Millisecond)

		for _, asked := range []*controller{c, follower} {
			expectJSON(t, asked, listBrokers, `{}`, 200, `"answeredByController":true`, `"roundTrip":"0s"`,
				`"reason":"its heartbeats arrive","lastHeartbeat":"2000-01-01T00:00:02Z","heartbeatAge":"0.250s",`+
					`"roundTrip":"0.030s","applied":{"epoch":5,"generation":"1"}`)
			expectJSON(t, asked, getHeartbeats, `{"node":7}`, 200, `"controller":1,"since":"2000-01-01T00:00:00Z"`,
				`"from":"fenced","to":"alive"`, `"gap":"1.030s"`, `"gap":"0.970s","roundTrip":"0.030s","incarnation":"3"`, `"stalled":true`)
			expectJSON(t, asked, getHeartbeats, `{"node":0}`, 404, "there is no broker 0")
			expectJSON(t, asked, getHeartbeats, `{}`, 400, "name a broker")
			expectJSON(t, asked, getHeartbeats, `{"nod":7}`, 400, "nod")
			expectJSON(t, asked, controllerv1.ControllerServiceGetAssignmentProcedure, `{}`, 200, `!"reason"`, "!heartbeat")
		}
		expectJSON(t, follower, getHeartbeats, `{"node":7,"forwarded":true}`, 503, "not the controller")
		stop()
		expectJSON(t, follower, listBrokers, `{}`, 200, `"answeredByController":false`)
		expectJSON(t, follower, getHeartbeats, `{"node":7}`, 503, "only the active controller has heartbeats")
	})
}

// What grpcurl and buf curl do: list the services, then build a schema from the files alone.
func TestReflection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := deskOf(assignment.Empty())
		c.host = memnet.New().Host("10.0.0.0")
		mount(t, c, nil)
		client := session.NewHTTPClient(nil, c.host.Dial)
		defer client.CloseIdleConnections()
		stream := grpcreflect.NewClient(client, "http://"+c.address(), connect.WithGRPC()).NewStream(t.Context())
		defer stream.Close()

		services, err := stream.ListServices()
		if want := []protoreflect.FullName{controllerv1.ControllerServiceName, controllerv1.HeartbeatServiceName}; err != nil || !slices.Equal(services, want) {
			t.Fatalf("services %v, %v", services, err)
		}
		files, err := stream.FileContainingSymbol(controllerv1.HeartbeatServiceName)
		if err != nil {
			t.Fatal(err)
		}
		schema, err := protodesc.NewFiles(&descriptorpb.FileDescriptorSet{File: files})
		if err != nil {
			t.Fatal(err)
		}
		for _, service := range services {
			if _, err := schema.FindDescriptorByName(service); err != nil {
				t.Errorf("%s: %v", service, err)
			}
		}
		if _, err := stream.FileContainingSymbol("google.protobuf.FileDescriptorSet"); connect.CodeOf(err) != connect.CodeNotFound {
			t.Errorf("a message that is only linked into the program: %v", err)
		}
	})
}

func TestDebugCallsFromAnotherMachineNeedACertificate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, brokers := memnet.New(), cluster(t)
		c := deskOf(assignment.Empty())
		c.host = network.Host("10.0.0.0")
		mount(t, c, brokers(0).ServerTLS())
		for _, procedure := range []string{
			listBrokers, getHeartbeats,
			"/" + grpcreflect.ReflectV1ServiceName + "/ServerReflectionInfo",
			"/" + grpcreflect.ReflectV1AlphaServiceName + "/ServerReflectionInfo",
		} {
			for config, admitted := range map[*tls.Config]bool{brokers(3).ClientTLS(0): true, {InsecureSkipVerify: true}: false} {
				client := session.NewHTTPClient(config, network.Host("10.0.0.9").Dial)
				response, err := client.Post("https://"+c.address()+procedure, "application/grpc", nil)
				if (err == nil) != admitted || err == nil && response.StatusCode != http.StatusOK {
					t.Errorf("%s, certificate %t: %v, %v", procedure, admitted, response, err)
				}
				if err == nil {
					response.Body.Close()
				}
				client.CloseIdleConnections()
			}
		}
	})
}
