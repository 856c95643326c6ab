package admin

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Repairs is the result of `kaas repair-partition`.
type Repairs struct {
	Partitions []Repair `json:"partitions"`
	// Hanging are the transactions that were aborted because a coordinator partition has lost them.
	Hanging []RepairedTransaction `json:"hangingTransactions,omitempty"`
	// Errors say what could not be checked.
	Errors []string `json:"errors,omitempty"`
}

// Repair is the result for one partition. See storage.Repair for its fields.
type Repair struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// Done is false in a dry run, and if the log is sound.
	Done         bool                  `json:"done"`
	Volume       string                `json:"volume,omitempty"`
	Directory    string                `json:"directory,omitempty"`
	Findings     []storage.Finding     `json:"findings,omitempty"`
	Lost         []storage.OffsetRange `json:"lost,omitempty"`
	EndUnknown   bool                  `json:"endUnknown"`
	NextOffset   int64                 `json:"nextOffset"`
	Aborted      []RepairedTransaction `json:"aborted,omitempty"`
	Saved        []string              `json:"saved,omitempty"`
	MissingBytes int64                 `json:"missingBytes,omitempty"`
	Error        string                `json:"error,omitempty"`
	// Committed are the committed transactions that may have lost records in this partition.
	Committed []RepairedTransaction `json:"incomplete,omitempty"`
	// SweepError says why a coordinator partition may have left more hanging transactions.
	SweepError string `json:"sweepError,omitempty"`
}

// Loses reports whether the repair gives up offsets, or may have.
func (r *Repair) Loses() bool { return r.EndUnknown || len(r.Lost) > 0 }

// assignmentTimeout is how long a partition may be assigned to no broker that answers.
const assignmentTimeout = 30 * time.Second

var errCannotRepair = errors.New("the broker cannot repair partitions: it is not kaas")

// RepairPartition repairs one partition, or only reports what that would do.
func (c *Client) RepairPartition(ctx context.Context, topic string, partition int32, dryRun bool) Repairs {
	return c.repair(ctx, []adminapi.RepairRequest{{Topic: topic, Partition: partition, DryRun: dryRun}})
}

// RepairDamaged is RepairPartition for each partition that a broker reports as damaged, in turn.
func (c *Client) RepairDamaged(ctx context.Context, dryRun bool) (Repairs, error) {
	checking, cancel := context.WithTimeout(ctx, assignmentTimeout)
	defer cancel()
	brokers, err := c.liveBrokers(checking)
	if err != nil {
		return Repairs{}, err
	}
	var coordinators, others []adminapi.RepairRequest
	var unchecked []string
	reported, errs := c.reportedProblems(checking, brokers)
	for i, err := range errs {
		if err != nil {
			unchecked = append(unchecked, fmt.Sprintf("broker %d did not list its damaged partitions: %v", brokers[i], err))
		}
	}
	for _, p := range reported {
		if p.Kind != declare.PartitionDamaged {
			continue
		}
		request := adminapi.RepairRequest{Topic: adminapi.RepairTopic(p), Partition: p.Partition, DryRun: dryRun}
		if request.Topic == declare.CoordinatorTopic {
			coordinators = append(coordinators, request)
		} else {
			others = append(others, request)
		}
	}
	// Coordinator partitions come first, because fencing the producers of the others needs them.
	all := c.repair(ctx, append(coordinators, others...))
	all.Errors = append(all.Errors, unchecked...)
	return all, nil
}

// repair repairs the partitions in turn, and continues after an error.
func (c *Client) repair(ctx context.Context, requests []adminapi.RepairRequest) Repairs {
	all := Repairs{Partitions: []Repair{}}
	for _, request := range requests {
		report, err := c.requestRepair(ctx, request)
		r := newRepair(request, &report)
		r.Error = errorText(err)
		if err != nil && ctx.Err() != nil {
			r.Error = "stopped waiting for the broker. A repair that has begun continues: its report is in the broker's log"
		}
		all.Partitions = append(all.Partitions, r)
		for _, t := range report.Hanging {
			all.Hanging = append(all.Hanging, RepairedTransaction{
				Topic: t.Topic, Partition: t.Partition, ProducerID: t.ProducerID, FirstOffset: t.FirstOffset, ID: t.ID, Done: true,
			})
		}
	}
	return all
}

// newRepair converts the broker's report, which is empty if no broker has answered.
func newRepair(request adminapi.RepairRequest, report *adminapi.RepairReport) Repair {
	r := Repair{
		Topic:        request.Topic,
		Partition:    request.Partition,
		Done:         report.Done,
		Volume:       report.Volume,
		Directory:    report.Directory,
		Findings:     report.Findings,
		Lost:         report.Lost,
		EndUnknown:   report.EndUnknown,
		NextOffset:   report.NextOffset,
		Saved:        report.Saved,
		MissingBytes: report.MissingBytes,
		SweepError:   report.SweepError,
	}
	r.addTransactions(report)
	return r
}

// requestRepair retries while the partition is between two brokers. assignmentTimeout limits only
// the retries, and not a repair that has begun.
func (c *Client) requestRepair(ctx context.Context, r adminapi.RepairRequest) (report adminapi.RepairReport, err error) {
	searching, cancel := context.WithTimeout(ctx, assignmentTimeout)
	defer cancel()
	err = retry(searching, func() (err error) {
		report, err = c.askAssignedBroker(ctx, r)
		return err
	})
	return report, err
}

// askAssignedBroker begins at any broker, because metadata does not say which one an offline partition
// is assigned to.
func (c *Client) askAssignedBroker(ctx context.Context, r adminapi.RepairRequest) (adminapi.RepairReport, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout()+checkTimeout)
	defer cancel()
	broker, err := route.Any(ctx, c.raw)
	if err != nil {
		return adminapi.RepairReport{}, fmt.Errorf("list the brokers: %w", err)
	}
	answer, err := route.Call(ctx, broker, adminapi.OpRepairPartition, r)
	if to := answer.AssignedTo; to != nil {
		answer, err = route.Call(ctx, route.To(ctx, c.raw, *to), adminapi.OpRepairPartition, r)
		if !isAnswer(err) {
			err = brokerFailure(*to, err)
		}
	}
	if errors.Is(err, kerr.NotLeaderForPartition) {
		return answer.Report, WithMessage(err, "no broker that answers has the partition; see kaas status")
	}
	return answer.Report, unlessKaas(withCode(err), errCannotRepair)
}

func (c *Client) liveBrokers(ctx context.Context) ([]int32, error) {
	ids, err := route.Listed(ctx, c.raw)
	if err != nil {
		return nil, fmt.Errorf("list the brokers: %w", err)
	}
	return ids, nil
}
