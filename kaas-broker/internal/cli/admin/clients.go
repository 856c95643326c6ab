package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
)

// ErrNoClientList means that a broker cannot list or close connections.
var ErrNoClientList = errors.New("it cannot list or close connections: it runs Apache Kafka, or a release of kaas before v0.1.0")

var errFencedClients = errors.New("it is fenced, and keeps its connections if it still runs; " +
	"name it with --bootstrap-server, or if it has stopped for good, remove it with kaas brokers unregister")

// Clients are the connections that brokers have listed or closed.
type Clients struct {
	// Count may exceed the length of Connections, because a broker lists only its busiest.
	Count       int                         `json:"count"`
	Connections []adminapi.ClientConnection `json:"connections,omitzero"` // the busiest first
	Failed      []FailedBroker              `json:"failedBrokers"`
}

// FailedBroker is a broker whose connections are missing from a result.
type FailedBroker struct {
	Broker int32  `json:"broker"`
	Error  string `json:"error"`
}

// Clients sends a query to all registered brokers at once, or only to those with these ids. It
// leaves out the connections of this client, and fails if every broker refuses the query.
func (c *Client) Clients(ctx context.Context, query adminapi.ClientsQuery, only ...int32) (Clients, error) {
	ids, fenced, err := c.brokersWithClients(ctx, only)
	if err != nil {
		return Clients{}, err
	}
	ctx, cancel := withPartOf(ctx, checkTimeout)
	defer cancel()
	// The client has one connection to each broker, which the broker leaves out by itself, and one
	// to its bootstrap server.
	seed, probe := c.raw.SeedBrokers()[0], query
	probe.DryRun, probe.CountOnly = true, true
	probing, stop := withPartOf(ctx, checkTimeout)
	defer stop()
	own, seedErr := queryClients(probing, seed, probe)
	query.Except = own.ConnectionID

	answers, errs := make([]adminapi.ClientsResponse, len(ids)), make([]error, len(ids))
	var requests sync.WaitGroup
	for i, id := range ids {
		requests.Go(func() {
			switch {
			case !slices.Contains(fenced, id):
				answers[i], errs[i] = queryClients(ctx, route.To(ctx, c.raw, id), query)
			case seedErr == nil && own.Broker == id:
				answers[i], errs[i] = queryClients(ctx, seed, query)
			default:
				errs[i] = errFencedClients
			}
		})
	}
	requests.Wait()
	if !slices.ContainsFunc(errs, func(err error) bool { return !isRefusedQuery(err) }) {
		return Clients{}, brokerFailure(ids[0], errs[0])
	}
	return mergeClients(ids, answers, errs), nil
}

func isRefusedQuery(err error) bool {
	return errors.Is(err, ErrNoClientList) || errors.Is(err, kerr.ClusterAuthorizationFailed)
}

// brokersWithClients includes the fenced brokers, and those that lack an address on this listener.
func (c *Client) brokersWithClients(ctx context.Context, only []int32) (ids, fenced []int32, err error) {
	live, fenced, err := c.registeredBrokers(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("list the brokers: %w", err)
	}
	var roles []adminapi.BrokerRole
	broker, err := route.Any(ctx, c.raw)
	if err == nil {
		roles, err = brokerRoles(ctx, broker)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("list the brokers: %w", err)
	}
	ids = slices.Concat(live, fenced)
	for _, role := range roles {
		ids = append(ids, role.Broker)
	}
	for _, id := range only {
		if !slices.Contains(ids, id) {
			return nil, nil, fmt.Errorf("there is no broker %d; kaas brokers lists the ids", id)
		}
	}
	if len(only) > 0 {
		ids = only
	} else if len(ids) == 0 {
		return nil, nil, errors.New("the cluster lists no broker; see kaas status")
	}
	return slices.Compact(slices.Sorted(slices.Values(ids))), fenced, nil
}

func queryClients(ctx context.Context, broker kmsg.Requestor, query adminapi.ClientsQuery) (adminapi.ClientsResponse, error) {
	operation := adminapi.OpListClients
	if query.Close {
		operation = adminapi.OpCloseClients
	}
	answer, err := route.Call(ctx, broker, operation, query)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		err = errSilent
	case !isAnswer(err):
		err = fmt.Errorf("it does not answer: %w", err)
	case errors.Is(err, adminapi.ErrNotKaas):
		err = ErrNoClientList
	case query.Close:
		err = needsAlter(err)
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		err = WithMessage(err, "the ACLs do not allow DescribeConfigs on the cluster")
	}
	return answer, err
}

func mergeClients(ids []int32, answers []adminapi.ClientsResponse, errs []error) Clients {
	all := Clients{Connections: []adminapi.ClientConnection{}, Failed: []FailedBroker{}}
	for i, answer := range answers {
		if errs[i] != nil {
			all.Failed = append(all.Failed, FailedBroker{ids[i], errs[i].Error()})
			continue
		}
		all.Count, all.Connections = all.Count+answer.Count, append(all.Connections, answer.Connections...)
	}
	slices.SortFunc(all.Connections, func(a, b adminapi.ClientConnection) int {
		return cmp.Or(adminapi.BusiestFirst(a.ClientRates, b.ClientRates), cmp.Compare(a.Broker, b.Broker), cmp.Compare(a.Address, b.Address))
	})
	return all
}
