package delivery_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// routed is a Delivery of broker 1, and topics whose partitions are led by 1, 2 and 3 in turn.
func routed(topics ...uuid.UUID) (delivery.Markers, *leaders, *network) {
	know, net := &leaders{led: map[peer.Key]delivery.Leader{}, gone: map[uuid.UUID]bool{}}, &network{}
	for _, id := range topics {
		for index, address := range []string{"", "two:1", "three:1"} {
			know.lead(peer.Key{Topic: id, Partition: int32(index)}, delivery.Leader{Node: int32(index + 1), Address: address})
		}
	}
	return delivery.Markers{Self: 1, Leaders: know, Local: net.at("here"), Remote: net.at, Deleted: net.at("deleted")}, know, net
}

func in(topic string, id uuid.UUID, index int32) coordinator.TransactionPartition {
	return coordinator.TransactionPartition{Topic: topic, TopicID: id, Partition: index}
}

// Each leader is asked once, for all of its partitions, and each answer finds its partition.
func TestMarkersGoToTheLeaders(t *testing.T) {
	a, b := uuid.New(), uuid.New()
	d, know, net := routed(a, b)
	know.lead(peer.Key{Topic: a, Partition: 9}, delivery.Leader{Node: 3, Address: "three:1"})
	know.lead(peer.Key{Topic: a, Partition: 7}, delivery.Leader{Node: -1})
	errs := d.Deliver(t.Context(), coordinator.Marker{}, []coordinator.TransactionPartition{
		in("a", a, 9), in("b", b, 0), in("a", a, 7), in("a", a, 1), in("b", b, 2), in("a", a, 0), in("none", uuid.Nil, 0),
	})
	for i, err := range errs {
		if (err != nil) != (i == 0 || i == 2) {
			t.Errorf("partition %d: %v", i, err)
		}
	}
	if !errors.Is(errs[0], errThere) {
		t.Errorf("the answer of a peer arrives as %v", errs[0])
	}
	if want := []string{"here b-0 a-0", "three:1 a-9 b-2", "two:1 a-1"}; !slices.Equal(net.noted(), want) {
		t.Errorf("asked %q, want %q", net.noted(), want)
	}
}

// Only the controller's word that a topic is gone makes its marker count as placed.
func TestMarkersForUnknownTopics(t *testing.T) {
	known, gone, behind := uuid.New(), uuid.New(), uuid.New()
	d, know, net := routed(known)
	know.gone[gone] = true
	to := []coordinator.TransactionPartition{in("gone", gone, 0), in("gone", gone, 1), in("behind", behind, 0), in("grown", known, 50), in("known", known, 1)}
	errs := d.Deliver(t.Context(), coordinator.Marker{}, to)
	for i, placed := range []bool{true, true, false, false, true} {
		if (errs[i] == nil) != placed {
			t.Errorf("%s: %v", to[i].Topic, errs[i])
		}
	}
	if want := []string{"deleted gone-0 gone-1", "two:1 known-1"}; !slices.Equal(net.noted(), want) {
		t.Errorf("asked %q, want %q", net.noted(), want)
	}
	if know.asked != 3 {
		t.Errorf("%d questions about 3 topics", know.asked)
	}
	know.lost = errors.New("no controller")
	if errs = d.Deliver(t.Context(), coordinator.Marker{}, to[:1]); !errors.Is(errs[0], know.lost) {
		t.Errorf("without a controller: %v", errs[0])
	}
}

// A peer that hangs holds up neither the markers of others nor the next attempt.
func TestMarkersToAPeerThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		id := uuid.New()
		d, _, net := routed(id)
		net.hangs = "two:1"
		began := time.Now()
		errs := d.Deliver(context.Background(), coordinator.Marker{}, []coordinator.TransactionPartition{in("a", id, 0), in("a", id, 1), in("a", id, 2)})
		if errs[0] != nil || errs[1] == nil || errs[2] != nil || time.Since(began) != 5*time.Second {
			t.Errorf("%v after %v", errs, time.Since(began))
		}
	})
}

func TestSlotsThatAreLedElsewhere(t *testing.T) {
	_, know, net := routed()
	for number, leader := range []delivery.Leader{{Node: 2, Address: "two:1"}, {Node: 1}, {Node: -1}, {Node: 2, Address: "two:1"}, {Node: 3, Address: "three:1"}} {
		know.lead(peer.Key{Partition: int32(number)}, leader)
	}
	s := delivery.Slots{Self: 1, Count: 1, Leaders: know, Remote: net.at}
	ctx := t.Context()
	must.Succeed(t, s.MarkOffsets(ctx, 3, coordinator.Marker{}))
	if err := s.MarkOffsets(ctx, 1, coordinator.Marker{}); !errors.Is(err, coordinator.ErrNotCoordinator) {
		t.Errorf("a slot of this broker: %v", err)
	}
	if err := s.MarkOffsets(ctx, 2, coordinator.Marker{}); err == nil {
		t.Error("a slot without leader took a marker")
	}
	_, err := s.VerifyTransaction(ctx, coordinator.Verification{TransactionalID: "tx"})
	must.Succeed(t, err)
	must.Succeed(t, s.ForgetTopic(ctx, []int{0, 3, 4}, "t", uuid.New()))
	if err := s.ForgetTopic(ctx, []int{2, 4}, "u", uuid.New()); err == nil {
		t.Error("a topic counts as forgotten by a slot without leader")
	}
	want := []string{"three:1 forget t in [4]", "three:1 forget u in [4]", "two:1 forget t in [0 3]", "two:1 mark 3", "two:1 verify tx"}
	if !slices.Equal(net.noted(), want) {
		t.Errorf("asked %q, want %q", net.noted(), want)
	}
}
