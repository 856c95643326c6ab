package delivery

import (
	"context"
	"fmt"
	"sync"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// Writer writes markers into partitions, with one error for each: a Local, a Deleted, or a peer.
type Writer interface {
	WriteMarkers(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error
}

// Markers is a coordinator.Delivery to partitions that any broker leads.
type Markers struct {
	Self    int32 // the node id of this broker
	Leaders Leaders
	Local   Writer
	Remote  Remote
	Deleted Writer // for the topics that Leaders.TopicGone reports
}

var _ coordinator.Delivery = Markers{}

// Deliver asks every leader at once, each for all of its partitions.
func (d Markers) Deliver(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error {
	errs := make([]error, len(to))
	routes := d.route(to, errs)
	var work sync.WaitGroup
	for _, r := range routes.led {
		work.Go(func() { r.write(ctx, m, to, errs) })
	}
	for id, places := range routes.unknown {
		work.Go(func() {
			err := d.checkDeleted(ctx, id)
			if err == nil {
				(&route{to: d.Deleted, places: places}).write(ctx, m, to, errs)
				return
			}
			for _, i := range places {
				errs[i] = err
			}
		})
	}
	work.Wait()
	return errs
}

// routes say who is asked about which partitions. These are named by their places in the request.
type routes struct {
	led     map[string]*route   // by the address of the leader; empty for this broker
	unknown map[uuid.UUID][]int // by topic
}

// route is the way to one leader.
type route struct {
	to     Writer
	remote bool
	places []int
}

// route finds a leader for each partition. Those without one get an error.
func (d Markers) route(to []coordinator.TransactionPartition, errs []error) routes {
	found := routes{led: make(map[string]*route), unknown: make(map[uuid.UUID][]int)}
	for i, at := range to {
		if at.TopicID == uuid.Nil {
			continue // no topic has this id: there is nothing to mark
		}
		leader, known := d.Leaders.Leader(peer.Key{Topic: at.TopicID, Partition: at.Partition})
		switch {
		case !known:
			found.unknown[at.TopicID] = append(found.unknown[at.TopicID], i)
		case leader.Node == d.Self:
			found.add("", i, func() *route { return &route{to: d.Local} })
		case leader.Node < 0 || leader.Address == "":
			errs[i] = fmt.Errorf("partition %s-%d: %w", at.Topic, at.Partition, errNoLeader)
		default:
			found.add(leader.Address, i, func() *route { return &route{to: d.Remote(leader.Address), remote: true} })
		}
	}
	return found
}

func (r routes) add(address string, place int, begin func() *route) {
	if r.led[address] == nil {
		r.led[address] = begin()
	}
	r.led[address].places = append(r.led[address].places, place)
}

// write asks one leader, and puts its answers where they belong.
func (r *route) write(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition, errs []error) {
	if r.remote {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, peerTimeout)
		defer cancel()
	}
	partitions := make([]coordinator.TransactionPartition, len(r.places))
	for i, place := range r.places {
		partitions[i] = to[place]
	}
	for i, err := range r.to.WriteMarkers(ctx, m, partitions) {
		errs[r.places[i]] = err
	}
}

// checkDeleted returns nil if a topic that is not known here has been deleted. This broker may only
// be behind, and a marker that counts as placed and is not tears a committed transaction.
func (d Markers) checkDeleted(ctx context.Context, id uuid.UUID) error {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	gone, err := d.Leaders.TopicGone(ctx, id)
	switch {
	case err != nil:
		return fmt.Errorf("ask whether topic %s is deleted: %w", id, err)
	case !gone:
		return fmt.Errorf("topic %s: %w", id, errBehind)
	}
	return nil
}
