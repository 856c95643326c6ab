package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

var (
	errCannotDrain = errors.New("the broker cannot be drained: it is not kaas")
	errNoSuccessor = errors.New("no other broker can take its partitions, so all drained brokers lead until one can; kaas brokers undrain cancels the drain")
	errUnfinished  = errors.New("the request stays in effect")
)

// SetDrained drains a broker and waits until it leads nothing, or ends its drain. A dry run
// checks that the broker is running, and that another one could take its partitions.
func (c *Client) SetDrained(ctx context.Context, id int32, drained, dryRun bool) Outcome {
	o := Outcome{Name: fmt.Sprint("broker ", id), Action: Undrained}
	if drained {
		o.Action = Drained
	}
	err := c.checkRunning(ctx, id)
	if err == nil && dryRun {
		err = MayAlterCluster(ctx, c.raw)
	}
	broker := route.To(ctx, c.raw, id)
	if err == nil && dryRun && drained {
		err = checkSuccessor(ctx, broker, id)
	}
	if err != nil || dryRun {
		o.finish(dryRun, err)
		return o
	}
	if err = requestDrain(ctx, broker, id, drained); err == nil {
		err = retry(ctx, func() error {
			roles, err := brokerRoles(ctx, broker)
			return cmp.Or(err, drainProgress(roles, id, drained))
		}, errUnfinished)
	}
	o.finish(false, err)
	return o
}

// Unregister removes a fenced broker. It refuses a live one, which Kafka would remove until it
// registers again.
func (c *Client) Unregister(ctx context.Context, id int32, dryRun bool) Outcome {
	o := Outcome{Name: fmt.Sprint("broker ", id), Action: Unregistered}
	live, fenced, err := c.registeredBrokers(ctx)
	switch {
	case err != nil:
	case slices.Contains(live, id):
		err = errors.New("it is not fenced; stop it, and wait until kaas brokers shows it as fenced")
	case dryRun && !slices.Contains(fenced, id):
		err = WithMessage(kerr.BrokerIDNotRegistered, "kaas brokers does not list it")
	case dryRun:
		err = MayAlterCluster(ctx, c.raw)
	default:
		request := kmsg.NewPtrUnregisterBrokerRequest()
		request.BrokerID = id
		err = retry(ctx, func() error {
			response, err := request.RequestWith(ctx, c.raw)
			if err != nil {
				return err
			}
			return needsAlter(errorOf(response.ErrorCode, response.ErrorMessage))
		})
	}
	o.finish(dryRun, err)
	return o
}

// BrokerIDs lists the live and the fenced brokers.
func (c *Client) BrokerIDs(ctx context.Context) (ids []string, err error) {
	live, fenced, err := c.registeredBrokers(ctx)
	for _, id := range slices.Concat(live, fenced) {
		ids = append(ids, strconv.Itoa(int(id)))
	}
	return ids, err
}

func (c *Client) registeredBrokers(ctx context.Context) (live, fenced []int32, err error) {
	broker, err := route.Any(ctx, c.raw)
	if err != nil {
		return nil, nil, err
	}
	request := kmsg.NewPtrDescribeClusterRequest()
	request.IncludeFencedBrokers = true
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return nil, nil, err
	}
	for _, b := range response.Brokers {
		if b.IsFenced {
			fenced = append(fenced, b.NodeID)
		} else {
			live = append(live, b.NodeID)
		}
	}
	return live, fenced, errorOf(response.ErrorCode, response.ErrorMessage)
}

func (c *Client) checkRunning(ctx context.Context, id int32) error {
	live, err := c.liveBrokers(ctx)
	if err == nil && !slices.Contains(live, id) {
		live, err = c.runningBrokers(ctx) // needs Describe on the cluster
	}
	if err != nil {
		return err
	}
	if !slices.Contains(live, id) {
		return fmt.Errorf("it is not running; the live brokers are %v", live)
	}
	return nil
}

func checkSuccessor(ctx context.Context, broker kmsg.Requestor, id int32) error {
	roles, err := brokerRoles(ctx, broker)
	succeeds := func(r adminapi.BrokerRole) bool { return r.Broker != id && outranksDrained(r) }
	if err == nil && !slices.ContainsFunc(roles, succeeds) {
		return errors.New("no other broker can take its partitions")
	}
	return err
}

func requestDrain(ctx context.Context, broker kmsg.Requestor, id int32, drained bool) error {
	operation := adminapi.OpUndrainBroker
	if drained {
		operation = adminapi.OpDrainBroker
	}
	_, err := route.Call(ctx, broker, operation, adminapi.DrainRequest{Broker: id})
	return unlessKaas(withCode(err), errCannotDrain)
}

// drainProgress returns nil once the active controller has executed the request.
func drainProgress(roles []adminapi.BrokerRole, id int32, drained bool) error {
	i := slices.IndexFunc(roles, func(r adminapi.BrokerRole) bool { return r.Broker == id })
	switch {
	case i < 0:
		return fmt.Errorf("it is fenced, or its state needs Describe on the cluster; %w", errUnfinished)
	case drained && outranksDrained(roles[i]), !drained && roles[i].Standby == string(assignment.Drained):
		return fmt.Errorf("the active controller has not reacted; %w", errUnfinished)
	case !drained || roles[i].Partitions == 0:
		return nil
	case !slices.ContainsFunc(roles, outranksDrained):
		return errNoSuccessor
	default:
		return fmt.Errorf("it still leads %d partitions; %w", roles[i].Partitions, errUnfinished)
	}
}

// outranksDrained reports whether a broker would take the partitions of a drained one.
func outranksDrained(r adminapi.BrokerRole) bool {
	milder := []assignment.Standby{"", assignment.OutsideRacks, assignment.Unstable, assignment.Settling, assignment.NoAddress}
	return slices.Contains(milder, assignment.Standby(r.Standby))
}

// brokerRoles returns none for Apache Kafka, and without Describe on the cluster.
func brokerRoles(ctx context.Context, broker kmsg.Requestor) ([]adminapi.BrokerRole, error) {
	roles, err := route.Call(ctx, broker, adminapi.OpListBrokers, adminapi.None{})
	if errors.Is(err, adminapi.ErrNotKaas) || errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return nil, nil
	}
	return roles, err
}

// fencedBrokers returns none for Kafka before 4.0, and after an error.
func fencedBrokers(ctx context.Context, broker kmsg.Requestor) (fenced []adminapi.FencedBroker) {
	request := kmsg.NewPtrDescribeClusterRequest()
	request.IncludeFencedBrokers = true
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return nil
	}
	for _, b := range response.Brokers {
		if b.IsFenced {
			fenced = append(fenced, adminapi.FencedBroker{ID: b.NodeID, Host: b.Host, Port: b.Port, Rack: b.Rack})
		}
	}
	return fenced
}
