package clusterview_test

import (
	"fmt"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/clusterview"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

const (
	self  int32 = 1
	other int32 = 2
	next  int32 = 3 // about to end
	dead  int32 = 4
	none        = api.NoBroker
)

func brokers() []assignment.Broker {
	at := func(name string, port int32) assignment.Endpoint {
		return assignment.Endpoint{Name: name, Host: "host", Port: port}
	}
	return []assignment.Broker{
		{ID: self, State: assignment.Alive, Rack: "a", Listeners: []assignment.Endpoint{at("IN", 1), at("OUT", 11)}},
		{ID: other, State: assignment.Alive, Listeners: []assignment.Endpoint{at("IN", 2)}},
		{ID: next, State: assignment.Draining, Listeners: []assignment.Endpoint{at("IN", 3), at("OUT", 13)}},
		{ID: dead, State: assignment.Fenced, Listeners: []assignment.Endpoint{at("IN", 4)}},
	}
}

// led is a leadership of this broker.
type led struct {
	epoch int32
	leads bool
}

func viewOf(a *assignment.Assignment, own led) *clusterview.View {
	return clusterview.New(clusterview.Options{
		Node:       self,
		Assignment: func() *assignment.Assignment { return a },
		Own:        func(uuid.UUID, int32) (int32, bool) { return own.epoch, own.leads },
	})
}

func TestLeader(t *testing.T) {
	never := led{-1, false}
	cases := []struct {
		name string
		row  assignment.Partition
		own  led
		want api.Leadership
	}{
		{"led here", row(self, self, 5), led{5, true}, api.Leadership{Leader: self, Epoch: 5, Assigned: self}},
		{"taken here, which the controller has not heard", row(self, other, 5), led{6, true}, api.Leadership{Leader: self, Epoch: 6, Assigned: self}},
		{"taken here from a dead broker", row(self, dead, 5), led{6, true}, api.Leadership{Leader: self, Epoch: 6, Assigned: self}},
		{"to be taken here", row(self, other, 5), never, api.Leadership{Leader: other, Epoch: 5, Assigned: self}},
		{"to be taken back", row(self, other, 5), led{4, false}, api.Leadership{Leader: other, Epoch: 5, Assigned: self}},
		{"ended here", row(self, self, 5), led{5, false}, api.Leadership{Leader: none, Epoch: 5, Assigned: self}},
		{"taken and lost before the controller heard", row(self, other, 5), led{6, false}, api.Leadership{Leader: none, Epoch: 6, Assigned: self}},
		{"led by this broker's last process", row(self, self, 5), never, api.Leadership{Leader: none, Epoch: 5, Assigned: self}},
		{"a move that has not begun", row(other, self, 5), led{5, true}, api.Leadership{Leader: self, Epoch: 5, Assigned: other}},
		{"released", row(other, self, 5), led{5, false}, api.Leadership{Leader: none, Epoch: 5, Assigned: other}},
		{"moved away", row(other, other, 6), led{5, false}, api.Leadership{Leader: other, Epoch: 6, Assigned: other}},
		{"led by a broker that drains", row(next, next, 5), never, api.Leadership{Leader: next, Epoch: 5, Assigned: next}},
		{"led by a dead broker", row(other, dead, 5), never, api.Leadership{Leader: none, Epoch: 5, Assigned: other}},
		{"led by nobody", row(other, none, 5), never, api.Leadership{Leader: none, Epoch: 5, Assigned: other}},
	}
	for _, test := range cases {
		t.Run(test.name, func(t *testing.T) {
			topic := &assignment.Topic{Name: "t", ID: uuid.New(), State: assignment.Live, Partitions: []assignment.Partition{test.row}}
			softDeleted := topic.Clone()
			softDeleted.ID, softDeleted.Name, softDeleted.State = uuid.New(), "kept", assignment.SoftDeleted
			a := assignment.With(assignment.Assignment{Controller: other, Brokers: brokers(), Slots: []assignment.Partition{test.row}}, []*assignment.Topic{topic, softDeleted})
			view := viewOf(a, test.own)
			got := view.Leader(&catalog.Topic{ID: topic.ID}, 0)
			if test.want.Lost = got.Lost; got != test.want { // see TestWhenALeaderWasLost
				t.Errorf("leadership %+v, want %+v", got, test.want)
			}
			if got := view.Leader(&catalog.Topic{ID: softDeleted.ID}, 0); got.Leader != none || got.Epoch != test.want.Epoch {
				t.Errorf("a kept topic has %+v", got)
			}
			coordinator := test.want.Leader
			if coordinator == none && test.want.Assigned != dead { // the slot moves
				coordinator = test.want.Assigned
			}
			if got := view.Coordinator("any"); got != coordinator {
				t.Errorf("coordinator %d, want %d", got, coordinator)
			}
		})
	}
}

func row(assigned, leader, epoch int32) assignment.Partition {
	return assignment.Partition{Assigned: assigned, Leader: leader, Epoch: epoch}
}

func TestUnknownPartitions(t *testing.T) {
	topic := &assignment.Topic{Name: "t", ID: uuid.New(), State: assignment.Live, Partitions: []assignment.Partition{row(self, self, 1)}}
	view := viewOf(assignment.With(assignment.Assignment{Brokers: brokers()}, []*assignment.Topic{topic}), led{1, true})
	unknown := api.Leadership{Leader: none, Epoch: -1, Assigned: none}
	for _, partition := range []int32{-1, 1} {
		if got := view.Leader(&catalog.Topic{ID: topic.ID}, partition); got != unknown {
			t.Errorf("partition %d: %+v", partition, got)
		}
	}
	if got := view.Leader(&catalog.Topic{ID: uuid.New()}, 0); got != unknown {
		t.Errorf("unknown topic: %+v", got)
	}
	if got := view.Coordinator("any"); got != none {
		t.Errorf("coordinator without slots: %d", got)
	}
}

// Every broker has to hash an id to the same slot.
func TestCoordinatorIsThatOfTheSlot(t *testing.T) {
	slots := make([]assignment.Partition, 16)
	for i := range slots {
		slots[i] = row(other, other, 1)
	}
	slots[slot.Of("orders", len(slots))] = row(next, next, 1)
	view := viewOf(assignment.With(assignment.Assignment{Brokers: brokers(), Slots: slots}, nil), led{-1, false})
	if got := view.Coordinator("orders"); got != next {
		t.Errorf("coordinator %d, want %d", got, next)
	}
}

func TestBrokersFollowTheAssignment(t *testing.T) {
	current := assignment.With(assignment.Assignment{Controller: other, Brokers: brokers()}, nil)
	view := clusterview.New(clusterview.Options{
		Node:       self,
		Advertised: func(listener string) (string, int32) { return "host", map[string]int32{"IN": 1, "OUT": 11}[listener] },
		Assignment: func() *assignment.Assignment { return current },
	})
	tell := func() (reported string) {
		for _, b := range view.Brokers() {
			_, in := b.Advertised("IN")
			_, out := b.Advertised("OUT")
			reported += fmt.Sprintf("%d%s fenced=%t in=%d out=%d; ", b.NodeID, b.Rack, b.Fenced, in, out)
		}
		return reported + fmt.Sprintf("controller %d", view.Controller())
	}
	if got, want := tell(), "1a fenced=false in=1 out=11; 2 fenced=false in=2 out=-1; 3 fenced=false in=3 out=13; 4 fenced=true in=4 out=-1; controller 2"; got != want {
		t.Errorf("brokers\n%s, want\n%s", got, want)
	}
	current = assignment.With(assignment.Assignment{Controller: self, Brokers: brokers()[:1]}, nil)
	if got, want := tell(), "1a fenced=false in=1 out=11; controller 1"; got != want {
		t.Errorf("after a change\n%s, want\n%s", got, want)
	}
}

func TestStandbyWithoutAddress(t *testing.T) {
	elsewhere := row(other, other, 1)
	for name, test := range map[string]struct {
		standby         assignment.Standby
		partition, slot assignment.Partition
		want            int32
	}{
		"leads nothing":      {assignment.NoAddress, elsewhere, elsewhere, -1},
		"still leads":        {assignment.NoAddress, row(other, next, 1), elsewhere, 13},
		"is about to lead":   {assignment.NoAddress, row(next, none, 1), elsewhere, 13},
		"is a coordinator":   {assignment.NoAddress, elsewhere, row(next, next, 1), 13},
		"has another reason": {assignment.Drained, elsewhere, elsewhere, 13},
	} {
		t.Run(name, func(t *testing.T) {
			all := brokers()
			all[2].Standby = test.standby
			topic := &assignment.Topic{Name: "t", ID: uuid.New(), State: assignment.Live, Partitions: []assignment.Partition{test.partition}}
			a := assignment.With(assignment.Assignment{Brokers: all, Slots: []assignment.Partition{test.slot}}, []*assignment.Topic{topic})
			standby := clusterview.New(clusterview.Options{
				Node:       self,
				Outside:    func(listener string) bool { return listener == "OUT" },
				Assignment: func() *assignment.Assignment { return a },
			}).Brokers()[2]
			_, in := standby.Advertised("IN")
			if _, out := standby.Advertised("OUT"); in != 3 || out != test.want {
				t.Errorf("its ports are %d and %d, want 3 and %d", in, out, test.want)
			}
		})
	}
}

// BenchmarkLeader asks about 10,000 partitions, a third of which this broker leads.
func BenchmarkLeader(b *testing.B) {
	var topics []*assignment.Topic
	var known []*catalog.Topic
	for range 100 {
		t := &assignment.Topic{Name: uuid.NewString(), ID: uuid.New(), State: assignment.Live}
		for i := range int32(100) {
			t.Partitions = append(t.Partitions, row(1+i%3, 1+i%3, 1))
		}
		topics, known = append(topics, t), append(known, &catalog.Topic{ID: t.ID, Partitions: 100})
	}
	view := viewOf(assignment.With(assignment.Assignment{Brokers: brokers()}, topics), led{1, true})
	b.ReportAllocs()
	for b.Loop() {
		for _, t := range known {
			for i := range t.Partitions {
				if view.Leader(t, i).Leader == none {
					b.Fatal("no leader")
				}
			}
		}
	}
}
