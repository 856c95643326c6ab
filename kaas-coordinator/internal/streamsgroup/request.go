package streamsgroup

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/topology"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// unchanged is the rebalance timeout of a heartbeat that does not name one.
const unchanged = -time.Millisecond

// Request is a heartbeat that has passed Prepare.
type Request struct {
	streams.Heartbeat
	layout              *layout // of Topology
	offsets, endOffsets taskOffsets
}

// Prepare does the work on a heartbeat that needs no group, and so no lock. Its checks are in
// Kafka's order.
func Prepare(groupID string, h streams.Heartbeat) (*Request, error) {
	if h.Topology != nil {
		if err := topology.CheckNames(h.Topology); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(h.Topology.Subtopologies, func(s streams.Subtopology) bool { return len(s.SourcePatterns) > 0 }) {
			return nil, invalidf("Regular expressions for source topics are not supported yet.")
		}
	}
	// The ids have the rules of the consumer protocol.
	ids, err := consumergroup.Prepare(groupID, consumer.Heartbeat{
		MemberID: h.MemberID, Epoch: firstEpoch, InstanceID: h.InstanceID, RackID: h.RackID, ClientID: h.ClientID, ClientHost: h.ClientHost,
	}, consumergroup.Config{})
	if err != nil {
		return nil, err
	}
	h.MemberID, h.InstanceID, h.RackID, h.ClientID, h.ClientHost = ids.MemberID, ids.InstanceID, ids.RackID, ids.ClientID, ids.ClientHost
	r := &Request{Heartbeat: h}
	if err := cmp.Or(r.checkProtocol(), r.checkLimits()); err != nil {
		return nil, err
	}
	if r.Epoch < 0 {
		return r, nil
	}
	if r.joins() {
		if err := topology.Check(h.Topology); err != nil {
			return nil, err
		}
		r.layout = newLayout(h.Topology)
	}
	return r, cmp.Or(r.normalize(), r.offsets.read(h.TaskOffsets), r.endOffsets.read(h.TaskEndOffsets))
}

func (r *Request) joins() bool { return r.Epoch == consumer.JoinEpoch }

func (r *Request) checkProtocol() error {
	switch joins := r.joins(); {
	case joins && r.RebalanceTimeout == unchanged:
		return invalidf("RebalanceTimeoutMs must be provided in first request.")
	case joins && (r.Active == nil || len(r.Active) > 0):
		return invalidf("ActiveTasks must be empty when (re-)joining.")
	case joins && (r.Standby == nil || len(r.Standby) > 0):
		return invalidf("StandbyTasks must be empty when (re-)joining.")
	case joins && (r.Warmup == nil || len(r.Warmup) > 0):
		return invalidf("WarmupTasks must be empty when (re-)joining.")
	case joins && r.Topology == nil:
		return invalidf("Topology must be non-null when (re-)joining.")
	case r.Epoch == consumer.StaticLeaveEpoch && r.InstanceID == nil:
		return invalidf("InstanceId can't be null.")
	case r.Epoch < consumer.StaticLeaveEpoch:
		return invalidf("MemberEpoch is %d, but must be greater than or equal to -2.", r.Epoch)
	case (r.Active == nil) != (r.Standby == nil) || (r.Active == nil) != (r.Warmup == nil):
		return invalidf("If one task-type is non-null, all must be non-null.")
	case !joins && r.Topology != nil:
		return invalidf("Topology can only be provided when (re-)joining.")
	}
	return nil
}

func (r *Request) checkLimits() error {
	switch {
	case max(entries(r.Active), entries(r.Standby), entries(r.Warmup), len(r.TaskOffsets), len(r.TaskEndOffsets)) > maxReported:
		return invalidf("A list of tasks or task offsets has more than %d entries.", maxReported)
	case max(len(valueOf(r.ProcessID)), len(valueOf(r.Endpoint).Host)) > maxIDBytes:
		return invalidf("ProcessId or the host of UserEndpoint is longer than %d bytes.", maxIDBytes)
	case sizeOfPairs(r.ClientTags) > maxTagBytes:
		return invalidf("ClientTags take more than %d KiB.", maxTagBytes>>10)
	}
	return nil
}

func entries(list []streams.Tasks) int {
	count := len(list)
	for _, tasks := range list {
		count += len(tasks.Partitions)
	}
	return count
}

// normalize gives the member's texts the form in which a replay will read them.
func (r *Request) normalize() error {
	if r.ProcessID != nil {
		r.ProcessID = new(validText(*r.ProcessID))
	}
	if r.Endpoint != nil {
		r.Endpoint = &streams.Endpoint{Host: validText(r.Endpoint.Host), Port: r.Endpoint.Port}
	}
	r.ClientTags = slices.Clone(r.ClientTags)
	for i, tag := range r.ClientTags {
		r.ClientTags[i] = streams.KeyValue{Key: validText(tag.Key), Value: validText(tag.Value)}
	}
	if twice := sortDistinct(r.ClientTags, func(a, b streams.KeyValue) int { return strings.Compare(a.Key, b.Key) }); twice != nil {
		return invalidf("ClientTags contain a duplicate entry for key %.255s.", twice.Key)
	}
	return nil
}

func (o *taskOffsets) read(reported []streams.TaskOffset) error {
	o.sorted = slices.Clone(reported)
	for _, one := range reported {
		o.bytes += entryOverhead + len(one.Subtopology)
	}
	if twice := sortDistinct(o.sorted, func(a, b streams.TaskOffset) int { return a.Compare(b.Task) }); twice != nil {
		return invalidf("Task offsets contain a duplicate entry for subtopology %.255s and partition %d.", twice.Subtopology, twice.Partition)
	}
	return nil
}

// sortDistinct sorts in place, and returns a duplicate if there is one.
func sortDistinct[T any](list []T, compare func(a, b T) int) *T {
	slices.SortFunc(list, compare)
	for i := 1; i < len(list); i++ {
		if compare(list[i-1], list[i]) == 0 {
			return &list[i]
		}
	}
	return nil
}

// update returns a profile with what the heartbeat says; p itself if nothing is new.
func (r *Request) update(p *profile) *profile {
	next := *p
	next.ClientID, next.ClientHost = r.ClientID, r.ClientHost
	next.InstanceID, next.RackID = cmp.Or(r.InstanceID, p.InstanceID), cmp.Or(r.RackID, p.RackID)
	next.ProcessID, next.Endpoint = *cmp.Or(r.ProcessID, &p.ProcessID), cmp.Or(r.Endpoint, p.Endpoint)
	if r.joins() {
		next.TopologyEpoch, next.Endpoint = r.Topology.Epoch, r.Endpoint
	}
	if r.RebalanceTimeout != unchanged {
		next.RebalanceTimeout = r.RebalanceTimeout.Milliseconds()
	}
	if r.ClientTags != nil {
		next.ClientTags = r.ClientTags
	}
	if next.equal(p) {
		return p
	}
	return new(next)
}

func validText(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }

func invalidf(format string, args ...any) error {
	return consumergroup.Refuse(consumer.ErrInvalidRequest, format, args...)
}
