// Package route finds a route to a broker for the administrative commands, which matter most while
// a broker is unresponsive.
package route

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// headStart is how long a broker has to answer before the others are asked to forward.
const headStart = time.Second

// probeTimeout bounds each request of Running, because a broker may be frozen.
const probeTimeout = 2 * time.Second

var errNotForwarded = errors.New("the broker does not forward requests")

// Ping asks for metadata without topics. A broker whose handlers are stuck may still answer
// ApiVersions.
func Ping(ctx context.Context, broker *kgo.Broker) error {
	_, err := listedBy(ctx, broker)
	return err
}

func describeCluster(ctx context.Context, broker *kgo.Broker) (*kmsg.MetadataResponse, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{} // nil would mean all
	return request.RequestWith(ctx, broker)
}

func listedBy(ctx context.Context, broker *kgo.Broker) (ids []int32, _ error) {
	cluster, err := describeCluster(ctx, broker)
	if err != nil {
		return nil, err
	}
	for _, b := range cluster.Brokers {
		ids = append(ids, b.NodeID)
	}
	return ids, nil
}

// Listed returns the ids of the live brokers, according to the first broker that answers.
func Listed(ctx context.Context, client *kgo.Client) ([]int32, error) {
	live, err := Any(ctx, client)
	if err != nil {
		return nil, err
	}
	return listedBy(ctx, live)
}

// Any asks all known brokers at once, and returns the first that answers. kgo would choose a random
// one, which may be frozen.
func Any(ctx context.Context, client *kgo.Client) (*kgo.Broker, error) {
	return first(ctx, known(client), Ping)
}

// Controller returns the active controller if it answers, because another broker may be cut off from
// it. Otherwise it returns any broker, which forwards requests to the next controller.
func Controller(ctx context.Context, client *kgo.Client) (*kgo.Broker, error) {
	var named sync.Map // by each broker
	live, err := first(ctx, known(client), func(ctx context.Context, broker *kgo.Broker) error {
		cluster, err := describeCluster(ctx, broker)
		if err == nil {
			named.Store(broker, cluster.ControllerID)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	id, _ := named.Load(live)
	probing, cancel := context.WithTimeout(ctx, headStart)
	defer cancel()
	if controller := client.Broker(int(id.(int32))); Ping(probing, controller) == nil {
		return controller, nil
	}
	return live, nil
}

// Discover makes the client learn the brokers' addresses. By itself it would ask one bootstrap
// server, and wait if that is frozen. It asks them in turn, so one of these requests is answered.
func Discover(ctx context.Context, client *kgo.Client) {
	if len(client.DiscoveredBrokers()) > 0 {
		return
	}
	probing, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	_, _ = first(probing, client.SeedBrokers(), func(context.Context, *kgo.Broker) error {
		// The probe's deadline would close a connection that others use.
		_, err := client.Request(ctx, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}})
		return err
	})
}

// Running reports whether a broker that cannot be reached is known to run. Either another broker
// forwards a request to it, or the cluster answers only at its bootstrap addresses.
func Running(ctx context.Context, client *kgo.Client, id int32) bool {
	answers := func(brokers []*kgo.Broker, try func(context.Context, *kgo.Broker) error) bool {
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		_, err := first(ctx, brokers, try)
		return err == nil
	}
	return answers(client.SeedBrokers(), forwardsTo(id)) || !answers(client.DiscoveredBrokers(), Ping) && answers(client.SeedBrokers(), Ping)
}

// AllRun reports whether each broker that the client may come to use answers, or is known to run.
// Brokers learn of a fencing one after the other, so it follows the lists of all of them.
func AllRun(ctx context.Context, client *kgo.Client) bool {
	cached := len(client.DiscoveredBrokers())
	listed, err := Listed(ctx, client)
	if err != nil || cached > len(listed) { // the client still knows a broker that has been fenced
		return false
	}
	var stopped atomic.Bool
	var probes sync.WaitGroup
	var probed sync.Map
	var probe func(ids []int32)
	probe = func(ids []int32) {
		for _, id := range ids {
			if _, again := probed.LoadOrStore(id, true); again {
				continue
			}
			probes.Go(func() {
				pinging, cancel := context.WithTimeout(ctx, headStart)
				defer cancel()
				others, err := listedBy(pinging, client.Broker(int(id)))
				if err != nil && !Running(ctx, client, id) {
					stopped.Store(true)
				}
				probe(others)
			})
		}
	}
	probe(listed)
	probes.Wait()
	return !stopped.Load()
}

func known(client *kgo.Client) []*kgo.Broker {
	return slices.Concat(client.SeedBrokers(), client.DiscoveredBrokers())
}

// forwardsTo tries an empty request, because a broker that ignores the addressee would act itself.
func forwardsTo(id int32) func(context.Context, *kgo.Broker) error {
	return func(ctx context.Context, other *kgo.Broker) error {
		request := kmsg.NewPtrDescribeConfigsRequest()
		adminapi.SetAddressee(request, adminapi.Addressee{Broker: id})
		response, err := other.Request(ctx, request)
		if to, found := adminapi.AddresseeOf(response); err == nil && (!found || to.Error != "") {
			return errNotForwarded
		}
		return err
	}
}

func first(ctx context.Context, brokers []*kgo.Broker, try func(context.Context, *kgo.Broker) error) (*kgo.Broker, error) {
	type answer struct {
		broker *kgo.Broker
		err    error
	}
	answers := make(chan answer, len(brokers))
	for _, b := range brokers {
		go func() { // ends at the deadline, or with the client
			ctx, cancel := onlyDeadline(ctx)
			defer cancel()
			answers <- answer{b, try(ctx, b)}
		}()
	}
	var last answer
	for range brokers {
		select {
		case last = <-answers:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		if last.err == nil {
			break
		}
	}
	return last.broker, last.err
}

// onlyDeadline is for a probe that outlasts its caller. To cancel it would close its connection, and so
// fail the command's next request to that broker.
func onlyDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	if deadline, has := ctx.Deadline(); has {
		return context.WithDeadline(context.WithoutCancel(ctx), deadline)
	}
	return context.WithCancel(context.WithoutCancel(ctx))
}

// To returns a route to one broker: its own connection, or else another broker that forwards. That
// broker answers for itself if an API is not adminapi.Addressable. If there is no route, requests
// fail with the error of the broker's own connection.
func To(ctx context.Context, client *kgo.Client, id int32) kmsg.Requestor {
	direct := way{through: client.Broker(int(id)), to: id}
	answered := make(chan error, 1)
	go func() { answered <- Ping(ctx, direct.through) }() // ends with ctx
	select {
	case err := <-answered:
		if err == nil {
			return direct
		}
	case <-time.After(headStart):
	}
	forwarding := make(chan way, 1)
	go func() { // ends with ctx
		if other, err := first(ctx, known(client), forwardsTo(id)); err == nil {
			forwarding <- way{through: other, to: id}
		} else {
			forwarding <- way{through: direct.through, to: id, once: true} // franz-go would repeat a failed dial until the timeout
		}
	}()
	for {
		select {
		case found := <-forwarding:
			return found
		case err := <-answered:
			if err == nil {
				return direct
			}
		}
	}
}

type way struct {
	through *kgo.Broker
	to      int32
	once    bool // a failed request is not repeated
}

func (w way) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	adminapi.SetAddressee(request, adminapi.Addressee{Broker: w.to})
	send := w.through.RetriableRequest
	if w.once {
		send = w.through.Request
	}
	response, err := send(ctx, request)
	if to, _ := adminapi.AddresseeOf(response); err == nil && to.Error != "" {
		return nil, errors.New(to.Error)
	}
	return response, err
}
