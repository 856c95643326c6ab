package protocol_test

import (
	"context"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func onlyClient(t *testing.T, server *protocol.Server) protocol.Client {
	t.Helper()
	synctest.Wait()
	all := slices.Collect(server.Clients())
	if len(all) != 1 {
		t.Fatalf("the clients are %+v", all)
	}
	return all[0]
}

func TestRatesAreRecent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemory()
		server := serve(t, protocol.Config{Listeners: []protocol.Listener{m.listener()}, APIs: []protocol.API{produce(nil)}})
		client, request := m.dial(t), frame(produceRequest(-1, 1000), 1)
		var response int
		for _, rate := range []float64{50, 10} {
			for range int(12 * rate) {
				response = responseSize(client, request)
				time.Sleep(time.Second / time.Duration(rate))
			}
			want := protocol.Rates{Requests: rate, BytesIn: rate * float64(len(request)), BytesOut: rate * float64(response)}
			if got := onlyClient(t, server).Rates; got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		}
		time.Sleep(10 * time.Second)
		if got := onlyClient(t, server); got.Rates != (protocol.Rates{}) || time.Since(got.Opened) != 34*time.Second {
			t.Errorf("an idle client is %+v", got)
		}
	})
}

func TestThrottledShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemory()
		server := serve(t, protocol.Config{Listeners: []protocol.Listener{m.listener()}, APIs: []protocol.API{throttling(produce(nil), time.Minute)}})
		client, began := m.dial(t), time.Now()
		time.Sleep(2 * time.Second)
		responseSize(client, frame(produceRequest(-1, 10), 1))
		for _, step := range []struct {
			second int
			want   float64
		}{{4, 0.5}, {40, 1}, {68, 0.25}, {75, 0}} {
			time.Sleep(time.Until(began.Add(time.Duration(step.second) * time.Second)))
			if got := onlyClient(t, server).Throttled; math.Abs(got-step.want) > 1e-9 {
				t.Errorf("at second %d: %v, want %v", step.second, got, step.want)
			}
		}
	})
}

func TestDisconnectWhileARequestWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemory()
		server := serve(t, protocol.Config{Listeners: []protocol.Listener{m.listener()}, APIs: []protocol.API{newParked().api()}})
		client := m.dial(t)
		client.send(fetchRequest())
		onlyClient(t, server).Disconnect()
		if left := slices.Collect(server.Clients()); len(left) > 0 {
			t.Errorf("the clients are %+v", left)
		}
		client.closed()
		if synctest.Wait(); server.Connections() != 0 {
			t.Error("the request keeps its connection")
		}
	})
}

// endlessExchange is a SASL mechanism whose clients claim to be ada.
type endlessExchange struct{}

func (endlessExchange) Name() string                      { return "ENDLESS" }
func (endlessExchange) User() string                      { return "ada" }
func (e endlessExchange) Start(auth.Client) auth.Exchange { return e }

func (endlessExchange) Step(context.Context, []byte) ([]byte, *auth.Login, error) {
	return []byte("more"), nil, nil
}

func TestClientWhileItAuthenticates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemory()
		listener := m.listener()
		listener.Mechanisms = mechanisms(endlessExchange{})
		server := serve(t, protocol.Config{Listeners: []protocol.Listener{listener}})
		client := m.dial(t)
		client.handshake(1, "ENDLESS")
		client.authenticate("first")
		if got := onlyClient(t, server); got.Principal != "" || got.ClaimedUser != "ada" {
			t.Errorf("got %+v", got)
		}
	})
}
