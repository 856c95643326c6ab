package session_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/session"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// What curl -k --json does, over a real network.
func TestOperatorAPIAnswersJSON(t *testing.T) {
	orders := topic("orders", 2)
	orders.Partitions[1] = assignment.Partition{Volume: "bulk", Copy: 7, Target: "premium"}
	c := deskOf(assignment.With(assignment.Assignment{
		Version: assignment.Version{Epoch: 5, Generation: 1}, Controller: 0,
		Brokers: []assignment.Broker{{ID: 0, State: assignment.Alive}, {ID: 1, State: assignment.Fenced}},
		Slots:   make([]assignment.Partition, 4),
	}, []*assignment.Topic{orders}))
	address, _ := listenTCP(t, c)
	post := func(method, body string) (int, map[string]any) {
		t.Helper()
		client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
		defer client.CloseIdleConnections()
		response, err := client.Post("https://"+address+"/kaas.controller.v1.ControllerService/"+method, "application/json", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		raw, err := io.ReadAll(response.Body)
		if err != nil {
			t.Fatal(err)
		}
		var answer map[string]any
		if err := json.Unmarshal(raw, &answer); err != nil {
			t.Fatalf("%s: %v", raw, err)
		}
		return response.StatusCode, answer
	}
	for _, q := range []struct {
		method, body string
		status       int
		want         string // a part of the answer, without spaces
	}{
		{"DescribeCluster", `{}`, 200, `"controller":0`},
		{"DescribeCluster", `{}`, 200, `"partitions":2`},
		{"ListBrokers", `{}`, 200, `"state":"fenced"`},
		{"GetAssignment", `{}`, 200, `"name":"orders"`},
		{"GetPartition", `{"topic":"orders","partition":1}`, 200, `"reason":"partition1wastired"`},
		{"GetPartition", `{"topic":"orders","partition":1}`, 200, `"partition":{"assigned":0,"copy":7,"epoch":0,"leader":0,"target":"premium","volume":"bulk"}`},
		{"GetPartition", `{"partition":3}`, 200, `"leader":0`},
		{"GetPartition", `{"partition":4}`, 404, `thereisnopartition4`},
		{"GetPartition", `{"partition":-1}`, 404, `thereisnopartition-1`},
		{"GetPartition", `{"topic":"Orders"}`, 404, `thereisnotopic`},
		{"GetPartition", `{"topic":3}`, 400, `invalid_argument`},
		{"GetPartition", `{"topik":"orders"}`, 400, `topik`},
		{"Confirm", `{"node":0}`, 401, `onlybrokersmayask`},
		{"GetTopic", `{"node":0,"id":"AAAAAAAAAAAAAAAAAAAAAQ"}`, 401, `onlybrokersmayask`},
		{"GetTopic", `{"node":0,"id":"x"}`, 400, `isnotopicid`},
	} {
		t.Run(q.method+q.body, func(t *testing.T) {
			status, answer := post(q.method, q.body)
			text, err := json.Marshal(answer)
			if err != nil {
				t.Fatal(err)
			}
			if text = bytes.ReplaceAll(text, []byte(" "), nil); status != q.status || !bytes.Contains(text, []byte(q.want)) {
				t.Errorf("%d: %s", status, text)
			}
		})
	}
}

// A broker that is not the controller answers what it knows, and which broker to ask for the rest.
func TestOthersNameTheController(t *testing.T) {
	c := deskOf(assignment.Empty())
	c.server = session.NewServer(session.ServerOptions{
		ClusterID: "test", Current: c.newest, Controller: func() (session.Controller, bool) {
			return session.Controller{Node: 4, Address: "four:9094"}, true
		},
		IsActive: func() bool { return false },
	})
	address, brokers := listenTCP(t, c)
	client := session.NewHTTPClient(brokers(3).ClientTLS(0), nil)
	defer client.CloseIdleConnections()
	for method, want := range map[string]string{
		"DescribeCluster": `"controllerAddress": "four:9094"`,
		"Confirm":         `ask node 4 at four:9094`,
	} {
		body := `{}`
		if method == "Confirm" {
			body = `{"node":3}`
		}
		response, err := client.Post("https://"+address+"/kaas.controller.v1.ControllerService/"+method, "application/json", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		answer, err := io.ReadAll(response.Body)
		if response.Body.Close(); err != nil || !strings.Contains(string(answer), want) {
			t.Errorf("%s: %s, %v", method, answer, err)
		}
	}
}

// Only the controller remembers why a partition has moved, but operators ask the broker on their
// own machine.
func TestOthersAskTheControllerForMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, stop := serve(t, network, 1, 5)
		c.edit(func(d *assignment.Draft) { d.Put(topic("orders", 2)) })
		b := newBroker(t, network, c)
		start(t, b.Run)
		synctest.Wait()
		other := &controller{node: node, host: b.host, current: c.newest(), changed: make(chan struct{})}
		other.server = session.NewServer(session.ServerOptions{
			ClusterID: "test", Current: other.newest, Controller: b.options.Controller, IsActive: func() bool { return false },
			Session: func() *session.Client { return b.Client },
		})
		listen(t, other, nil)
		ask := func() string {
			client := session.NewHTTPClient(nil, network.Host("10.0.0.9").Dial)
			defer client.CloseIdleConnections()
			response, err := client.Post("http://"+other.address()+"/kaas.controller.v1.ControllerService/GetPartition", "application/json",
				strings.NewReader(`{"topic":"orders","partition":1}`))
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			answer, err := io.ReadAll(response.Body)
			if err != nil {
				t.Fatal(err)
			}
			return strings.ReplaceAll(string(answer), " ", "")
		}
		if got := ask(); !strings.Contains(got, `"reason":"partition1wastired"`) || !strings.Contains(got, `"answeredByController":true`) {
			t.Errorf("with a controller: %s", got)
		}
		stop()
		if got := ask(); !strings.Contains(got, `"leader":0`) || !strings.Contains(got, `"answeredByController":false`) {
			t.Errorf("without: %s", got)
		}
	})
}

func TestNoBrokerJoinsAsAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c := deskOf(assignment.With(assignment.Assignment{Version: assignment.Version{Epoch: 5}}, nil))
		c.host = network.Host("10.0.0.0")
		brokers := cluster(t)
		listen(t, c, brokers(0).ServerTLS())
		join := func(node int32, proof *trust.Trust) *broker {
			b := newBroker(t, network, c)
			b.options.Hello.Node, b.options.TLS = node, proof.ClientTLS
			b.Client = session.NewClient(b.options)
			start(t, b.Run)
			return b
		}
		other, right, stranger := join(8, brokers(7)), join(7, brokers(7)), join(9, cluster(t)(9))
		time.Sleep(10 * time.Second)
		if err := right.Confirm(t.Context()); err != nil {
			t.Error(err)
		}
		if joined := c.joined(); len(joined) != 1 || joined[0].hello.Node != 7 || other.InSession() || stranger.InSession() {
			t.Errorf("%d have joined", len(joined))
		}
	})
}

func deskOf(a *assignment.Assignment) *controller {
	c := &controller{current: a, changed: make(chan struct{})}
	c.server = session.NewServer(session.ServerOptions{
		ClusterID: "test", Current: c.newest, Controller: func() (session.Controller, bool) { return c.known(), true },
		IsActive: func() bool { return true },
	})
	c.server.Open(c, c.newest, c.decided)
	return c
}

// cluster creates a key, and returns the credentials of that cluster's brokers.
func cluster(t *testing.T) (brokers func(node int32) *trust.Trust) {
	t.Helper()
	root, err := vfs.NewMem(0).OpenDir(".")
	if err != nil {
		t.Fatal(err)
	}
	if err := trust.MakeKey(root, 1); err != nil {
		t.Fatal(err)
	}
	return func(node int32) *trust.Trust {
		opened, err := trust.Open(t.Context(), trust.Options{Root: root, ClusterID: "test", Node: node})
		if err != nil {
			t.Fatal(err)
		}
		return opened
	}
}

// listenTCP serves with TLS on a real port, as node 0.
func listenTCP(t *testing.T, c *controller) (address string, brokers func(node int32) *trust.Trust) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	brokers = cluster(t)
	_, handler := c.server.Handler()
	server := brokers(0).ServerTLS()
	start(t, func(ctx context.Context) error { return session.Serve(ctx, listener, handler, server, zerolog.Nop()) })
	return listener.Addr().String(), brokers
}
