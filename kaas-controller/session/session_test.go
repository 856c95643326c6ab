package session_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/session"
)

func TestSessionBegins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		c.edit(func(d *assignment.Draft) {
			d.Put(topic("orders", 3))
			d.SetBrokers([]assignment.Broker{{ID: 7, State: assignment.Alive, Listeners: []assignment.Endpoint{{Name: "A", Host: "b", Port: 1}}}})
			d.SetSlots([]assignment.Partition{{Assigned: 7, Leader: assignment.NoBroker, Epoch: 4}})
		})
		b := newBroker(t, network, c)
		b.say(active.Report{Reached: true, Led: []active.Led{{Key: active.Slot(0), Epoch: 4}}})
		if b.InSession() {
			t.Error("in session before it runs")
		}
		start(t, b.Run)
		synctest.Wait()
		if !b.InSession() || len(c.joined()) != 1 {
			t.Fatalf("in session: %v, %d have joined", b.InSession(), len(c.joined()))
		}
		seen := b.seen()
		if len(seen) != 1 || !reflect.DeepEqual(seen[0], c.newest()) {
			t.Errorf("applied %+v", seen)
		}
		m := c.joined()[0]
		if m.hello.Node != node || m.hello.Incarnation != 3 || m.hello.Rack != "a" || m.hello.Peer != "10.0.0.7:9094" || m.hello.Listeners[0].Port != 9092 {
			t.Errorf("hello %+v", m.hello)
		}
		if said := m.said(); len(said) == 0 || !said[0].Reached || !slices.Equal(said[0].Led, b.report.Led) {
			t.Errorf("said %+v", said)
		}
		time.Sleep(time.Minute)
		if said := m.said(); len(said) < 60 || len(said) > 62 || !b.InSession() || len(c.joined()) != 1 {
			t.Errorf("after a minute: %d reports, %d sessions", len(said), len(c.joined()))
		}
	})
}

func TestChangesArriveInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		seed := uint64(time.Now().UnixNano())
		random := rand.New(rand.NewPCG(seed, 0))
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		b := newBroker(t, network, c)
		start(t, b.Run)
		for range 300 {
			c.edit(func(d *assignment.Draft) {
				changed := topic(fmt.Sprint("t", random.IntN(20)), 1+random.IntN(5))
				switch random.IntN(5) {
				case 0:
					d.Remove(changed.ID)
				case 1:
					d.SetSlots(make([]assignment.Partition, 1+random.IntN(3)))
				case 2:
					d.SetBrokers([]assignment.Broker{{ID: random.Int32N(3), Rack: fmt.Sprint(random.IntN(2))}})
				default:
					last := &changed.Partitions[len(changed.Partitions)-1]
					last.Volume, last.Copy, last.Target = "bulk", random.Int32N(3), "premium"
					if random.IntN(2) == 0 {
						changed.Mirror = assignment.Mirror{Name: "old", State: assignment.Promoting, SourceID: [16]byte{7}}
					}
					d.Put(changed)
				}
			})
			if random.IntN(2) == 0 {
				synctest.Wait()
				if seen := b.seen(); !reflect.DeepEqual(seen[len(seen)-1], c.newest()) {
					t.Fatalf("seed %d: applied %+v, told %+v", seed, seen[len(seen)-1], c.newest())
				}
			}
		}
		synctest.Wait()
		seen := b.seen()
		if !slices.IsSortedFunc(seen, func(a, b *assignment.Assignment) int { return a.Compare(b.Version) }) || len(seen) < 100 {
			t.Errorf("seed %d: %d assignments in a wrong order", seed, len(seen))
		}
	})
}

func TestReportsArriveWhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		seed := uint64(time.Now().UnixNano())
		random := rand.New(rand.NewPCG(seed, 0))
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		b := newBroker(t, network, c)
		start(t, b.Run)
		synctest.Wait()
		topics := []uuid.UUID{uuid.Nil, topic("a", 0).ID, topic("b", 0).ID}
		for range 200 {
			var all []active.Led
			for _, id := range topics {
				for partition := range int32(4) {
					if random.IntN(3) > 0 {
						l := active.Led{Key: assignment.Key{Topic: id, Partition: partition}, Epoch: random.Int32N(3)}
						if id != uuid.Nil {
							l.Location = assignment.Location{Volume: []string{assignment.DefaultVolume, "bulk"}[random.IntN(2)], Copy: random.Int32N(2)}
						}
						all = append(all, l)
					}
				}
			}
			b.say(active.Report{Led: all, Draining: true, Applied: assignment.Version{Epoch: 1, Generation: 2}})
			synctest.Wait() // at once: no time passes
			said := c.joined()[0].said()
			last := said[len(said)-1]
			if len(last.Led) != len(all) || slices.ContainsFunc(all, func(l active.Led) bool { return !slices.Contains(last.Led, l) }) {
				t.Fatalf("seed %d: said %v, heard %v", seed, all, last.Led)
			}
			if !last.Draining || last.Applied != (assignment.Version{Epoch: 1, Generation: 2}) {
				t.Fatalf("heard %+v", last)
			}
		}
	})
}

func TestKilledControllerIsJoinedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, stop := serve(t, network, 1, 5)
		b := newBroker(t, network, c)
		start(t, b.Run)
		synctest.Wait()
		stop()
		synctest.Wait()
		if b.InSession() {
			t.Error("in session with nobody")
		}
		time.Sleep(time.Minute)
		listen(t, c, nil)
		time.Sleep(time.Second)
		if !b.InSession() || len(c.joined()) != 2 {
			t.Errorf("in session: %v, %d sessions", b.InSession(), len(c.joined()))
		}
		if seen := b.seen(); len(seen) != 1 {
			t.Errorf("the same assignment was applied %d times", len(seen))
		}
	})
}

// The link is cut: both sides notice after three seconds, and reconnect later.
func TestSilenceEndsASession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		b := newBroker(t, network, c)
		start(t, b.Run)
		time.Sleep(10*time.Second + time.Millisecond)
		network.Cut(c.host, b.host)
		time.Sleep(1900 * time.Millisecond)
		if !b.InSession() || len(c.joined()[0].leaves()) != 0 {
			t.Errorf("after 2 s: in session: %v, left %v", b.InSession(), c.joined()[0].leaves())
		}
		time.Sleep(1200 * time.Millisecond)
		if b.InSession() || !slices.Equal(c.joined()[0].leaves(), []bool{false}) {
			t.Errorf("after 3 s: in session: %v, left %v", b.InSession(), c.joined()[0].leaves())
		}
		c.edit(func(d *assignment.Draft) { d.Put(topic("orders", 1)) })
		time.Sleep(time.Minute)
		network.Mend(c.host, b.host)
		time.Sleep(time.Second)
		if !b.InSession() || b.seen()[len(b.seen())-1].Generation != 2 {
			t.Errorf("afterwards: in session: %v, applied %+v", b.InSession(), b.seen())
		}
	})
}

func TestKilledBrokerIsNoticedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		b := newBroker(t, network, c)
		start(t, b.Run)
		synctest.Wait()
		b.host.Kill()
		synctest.Wait()
		if left := c.joined()[0].leaves(); !slices.Equal(left, []bool{true}) {
			t.Errorf("left %v", left)
		}
	})
}

func TestControllerIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		old, _ := serve(t, network, 1, 5)
		next, _ := serve(t, network, 2, 6)
		b := newBroker(t, network, old)
		start(t, b.Run)
		synctest.Wait()
		b.follow(next)
		synctest.Wait()
		if seen := b.seen(); len(seen) != 2 || seen[1].Controller != 2 || !b.InSession() {
			t.Fatalf("in session: %v, applied %+v", b.InSession(), seen)
		}
		// The old controller has not noticed yet, and keeps making changes.
		old.edit(func(d *assignment.Draft) { d.Put(topic("orders", 1)) })
		b.follow(old)
		time.Sleep(10 * time.Second)
		if seen := b.seen(); len(seen) != 2 || b.InSession() {
			t.Errorf("in session: %v, applied %+v", b.InSession(), seen)
		}
	})
}

func TestActiveControllerEndsSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		b := newBroker(t, network, c)
		start(t, b.Run)
		synctest.Wait()
		c.set(func() { c.refuse = active.ErrEnded })
		synctest.Wait()
		if b.InSession() {
			t.Error("in session with a controller that has ended")
		}
		if err := b.Confirm(t.Context()); !errors.Is(err, session.ErrNoSession) {
			t.Errorf("confirm: %v", err)
		}
		c.set(func() { c.refuse = nil })
		time.Sleep(time.Second)
		if !b.InSession() {
			t.Error("not in session with the next controller")
		}
	})
}

func TestReplacedBrokerEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		b := newBroker(t, network, c)
		ended := make(chan error, 1)
		go func() { ended <- b.Run(t.Context()) }()
		synctest.Wait()
		c.set(func() { c.refuse = active.ErrReplaced })
		if err := <-ended; !errors.Is(err, active.ErrReplaced) {
			t.Errorf("in session: %v", err)
		}
		if err := newBroker(t, network, c).Run(t.Context()); !errors.Is(err, active.ErrReplaced) {
			t.Errorf("at its start: %v", err)
		}
	})
}

// Changes of 100 kB each reach no broker for a while, then a broker that is busy.
func TestSlowReadersCostNoMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		b := newBroker(t, network, c)
		start(t, b.Run)
		synctest.Wait()
		churn := func() {
			large := topic("large", 1)
			large.Config["x"] = noise(100_000)
			for range 500 {
				c.edit(func(d *assignment.Draft) { d.Put(large.Clone()) })
				time.Sleep(10 * time.Millisecond)
			}
		}
		network.Cut(c.host, b.host)
		churn()
		if waiting := network.InFlight(); waiting > 8<<20 {
			t.Errorf("%d bytes wait for a broker that is cut off", waiting)
		}
		if left := c.joined()[0].leaves(); len(left) != 1 {
			t.Error("the session did not end")
		}
		network.Mend(c.host, b.host)
		time.Sleep(time.Second)
		before := len(b.seen())
		b.applying <- struct{}{}
		churn()
		<-b.applying
		synctest.Wait()
		if seen := b.seen(); len(seen)-before > 2 || seen[len(seen)-1].Version != c.newest().Version || !b.InSession() {
			t.Errorf("%d were applied, the last is %v of %v", len(seen)-before, seen[len(seen)-1].Version, c.newest().Version)
		}
	})
}

func TestConfirmWaitsForTheNewest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		b := newBroker(t, network, c)
		start(t, b.Run)
		synctest.Wait()
		if err := b.Confirm(t.Context()); err != nil || c.checks != 1 {
			t.Errorf("confirm: %v after %d checks", err, c.checks)
		}
		b.applying <- struct{}{}
		c.edit(func(d *assignment.Draft) { d.Put(topic("orders", 1)) })
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := b.Confirm(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("while the newest is not applied: %v", err)
		}
		<-b.applying
		if err := b.Confirm(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestUnknownTopics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		orders := topic("orders", 2)
		c.edit(func(d *assignment.Draft) { d.Put(orders) })
		b := newBroker(t, network, c)
		start(t, b.Run)
		synctest.Wait()
		if got, found, err := b.Topic(t.Context(), orders.ID); err != nil || !found || !reflect.DeepEqual(got, orders) {
			t.Errorf("%+v, %v, %v", got, found, err)
		}
		if got, found, err := b.Topic(t.Context(), topic("another", 0).ID); err != nil || found {
			t.Errorf("%+v, %v, %v", got, found, err)
		}
		if c.checks != 2 {
			t.Errorf("%d checks of the claim", c.checks)
		}
		c.mu.Lock()
		c.refuse = active.ErrNotJoined // and the session is still there
		c.mu.Unlock()
		if _, found, err := b.Topic(t.Context(), orders.ID); !errors.Is(err, active.ErrNotJoined) || found {
			t.Errorf("without a check: %v, %v", found, err)
		}
	})
}

// The controller's own broker has a session, too, without a network.
func TestControllerJoinsItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c := deskOf(assignment.With(assignment.Assignment{Version: assignment.Version{Epoch: 5, Generation: 1}}, nil))
		c.node = node
		b := newBroker(t, network, c)
		b.options.Server = c.server
		b.Client = session.NewClient(b.options)
		b.say(active.Report{Led: []active.Led{{Key: active.Slot(1), Epoch: 2}}})
		stop := start(t, b.Run)
		synctest.Wait()
		c.edit(func(d *assignment.Draft) { d.Put(topic("orders", 1)) })
		if err := b.Confirm(t.Context()); err != nil || len(b.seen()) != 2 || b.seen()[1] != c.newest() {
			t.Errorf("%v, applied %+v", err, b.seen())
		}
		if _, found, err := b.Topic(t.Context(), topic("orders", 1).ID); err != nil || !found {
			t.Errorf("topic: %v, %v", found, err)
		}
		if said := c.joined()[0].said(); !slices.Equal(said[len(said)-1].Led, b.report.Led) {
			t.Errorf("said %+v", said)
		}
		other, _ := serve(t, network, 1, 6)
		b.follow(other)
		synctest.Wait()
		if !slices.Equal(c.joined()[0].leaves(), []bool{false}) || len(other.joined()) != 1 {
			t.Errorf("left %v, %d have joined the other", c.joined()[0].leaves(), len(other.joined()))
		}
		stop()
		if b.InSession() {
			t.Error("in session after its end")
		}
	})
}

func TestBrokersAreAskedForTheController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, stop := serve(t, network, 1, 5)
		dial := network.Host("10.0.0.7").Dial
		if isActive, err := session.Ask(t.Context(), c.address(), nil, dial); err != nil || !isActive {
			t.Errorf("active: %v, %v", isActive, err)
		}
		stop()
		if isActive, err := session.Ask(t.Context(), c.address(), nil, dial); !errors.Is(err, syscall.ECONNREFUSED) || isActive {
			t.Errorf("nobody listens: %v, %v", isActive, err)
		}
	})
}

// noise is text that does not compress well.
func noise(size int) string {
	random, text := rand.New(rand.NewPCG(1, 2)), make([]byte, size)
	for i := range text {
		text[i] = byte(' ' + random.IntN(90))
	}
	return string(text)
}

var _ session.ActiveController = (*active.Controller)(nil)

// It answers pings and sends reports, but reads nothing.
func TestWhoNeverReadsIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, _ := serve(t, network, 1, 5)
		client := session.NewHTTPClient(nil, network.Host("10.0.0.7").Dial)
		defer client.CloseIdleConnections()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		stream, err := controllerv1.NewControllerServiceClient(client, "http://"+c.address()).Session(ctx)
		if err != nil {
			t.Fatal(err)
		}
		defer stream.CloseRequest()
		hello := &controllerv1.SessionRequest{Content: &controllerv1.SessionRequest_Hello{Hello: &controllerv1.Hello{Node: node}}}
		report := &controllerv1.SessionRequest{Content: &controllerv1.SessionRequest_Report{Report: &controllerv1.Report{}}}
		large := topic("large", 1)
		large.Config["x"] = noise(1_000_000)
		for err = stream.Send(hello); err == nil && len(c.joined()) == 0; err = stream.Send(report) {
			synctest.Wait()
		}
		for range 20 {
			c.edit(func(d *assignment.Draft) { d.Put(large.Clone()) })
			_ = stream.Send(report)
			time.Sleep(500 * time.Millisecond)
		}
		if left := c.joined()[0].leaves(); len(left) != 1 {
			t.Error("the session did not end")
		}
	})
}
