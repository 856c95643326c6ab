package admin

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Problems lists what the brokers report, as far as they answer and this user may ask.
func (c *Client) Problems(ctx context.Context) []declare.Problem {
	brokers, _ := c.liveBrokers(ctx)
	all, _ := c.reportedProblems(ctx, brokers)
	return all
}

// reportedProblems asks each broker for its problems. errs has an element for each broker.
func (c *Client) reportedProblems(ctx context.Context, brokers []int32) (all []declare.Problem, errs []error) {
	lists, errs := make([][]declare.Problem, len(brokers)), make([]error, len(brokers))
	var requests sync.WaitGroup
	for i, id := range brokers {
		requests.Go(func() { lists[i], errs[i] = c.problemsOf(ctx, id) })
	}
	requests.Wait()
	return problems.OfCluster(lists...), errs
}

// problemsOf returns none for Apache Kafka.
func (c *Client) problemsOf(ctx context.Context, broker int32) ([]declare.Problem, error) {
	list, err := route.Call(ctx, route.To(ctx, c.raw, broker), adminapi.OpListProblems, adminapi.None{})
	return list, unlessKaas(err, nil)
}

// reports says whether a broker has listed such a problem. The command then skips its own check,
// which is for Apache Kafka, and for users who may not read the list.
func (s *Status) reports(kind declare.ProblemKind, volume string) bool {
	return slices.ContainsFunc(s.Reported, func(p declare.Problem) bool { return p.Kind == kind && p.Volume == volume })
}

// AllClear reports whether to print "No problems". Scripts rely on that line even when a volume is
// almost full. Any other warning of a broker suppresses it.
func (s *Status) AllClear() bool {
	return s.Healthy && !s.ProblemsUnknown &&
		!slices.ContainsFunc(s.Reported, func(p declare.Problem) bool { return p.Kind != declare.VolumeAlmostFull })
}

// addLeaderless names the partitions. Brokers only count them, because ACLs may hide their topics.
func (s *Status) addLeaderless(partitions []string) {
	found := declare.Problem{Kind: declare.PartitionsOffline, Message: "partitions without a leader: " + abridge(partitions)}
	if i := slices.IndexFunc(s.Reported, func(p declare.Problem) bool { return p.Kind == found.Kind }); i >= 0 {
		s.Reported[i].Message = found.Message
	}
	s.add(found)
}

// add lists each problem once.
func (s *Status) add(merged ...declare.Problem) {
	for _, line := range problems.Lines(merged) {
		list := &s.Problems
		if line.Severity() == declare.SeverityWarning {
			list = &s.Warnings
		}
		if !slices.Contains(*list, line.Message) {
			*list = append(*list, line.Message)
		}
	}
}

func (all *statusAnswers) problems() []declare.Problem {
	lists := make([][]declare.Problem, len(all.brokers))
	for i, a := range all.brokers {
		lists[i] = a.Problems
	}
	if len(all.settling) > 0 {
		return problems.Merge(problems.OfCluster(lists...), all.settling)
	}
	return problems.OfCluster(lists...)
}

func (s *Status) addReported(answers []brokerAnswer) {
	s.add(s.Reported...)
	for _, a := range answers {
		switch b := s.broker(a.id); {
		case a.err == nil:
			s.ProblemsUnknown = s.ProblemsUnknown || !a.MayDescribeConfigs
		case errors.Is(a.err, adminapi.ErrNotKaas):
		case errors.Is(a.err, adminapi.ErrOldBroker):
			s.problemf("broker %d did not list its problems: %v", a.id, a.err)
		case b != nil && b.State == brokerUp:
			s.problemf("broker %d did not list its problems", b.ID)
		}
	}
	if s.ProblemsUnknown {
		s.warnf("the brokers' problems are unknown: listing them needs DescribeConfigs on the cluster")
	}
}
