package push

import (
	"context"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// absentProducer is no producer's id. Kafka checks the ACLs of its requests, and then refuses them.
const absentProducer = math.MaxInt64

// mayTake checks the ACL that take needs, and changes nothing.
func (c *claim) mayTake(ctx context.Context) error {
	request := kmsg.NewPtrEndTxnRequest()
	request.TransactionalID, request.ProducerID = c.id, absentProducer
	response, err := request.RequestWith(ctx, c.target.raw)
	if err == nil && response.ErrorCode == kerr.TransactionalIDAuthorizationFailed.Code {
		err = kerr.TransactionalIDAuthorizationFailed
	}
	return c.explain(err)
}

// mayUseNewTopic checks Read and Write on a topic that the target lacks, for which Metadata lists
// no authorized operations.
func (p *Push) mayUseNewTopic(ctx context.Context, name string) error {
	read := kmsg.NewPtrDescribeProducersRequest()
	read.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: name, Partitions: []int32{0}}}
	described, err := read.RequestWith(ctx, p.target.raw.Broker(int(p.targetBroker)))
	if err != nil {
		return p.target.explain(err, aclReadWrite)
	}
	write := kmsg.NewPtrAddPartitionsToTxnRequest()
	write.TransactionalID, write.ProducerID = p.TransactionalID, absentProducer
	write.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: name, Partitions: []int32{0}}}
	added, err := write.RequestWith(ctx, p.target.raw)
	if err != nil {
		return p.claim.explain(err)
	}
	denied := false
	for _, t := range described.Topics {
		for _, partition := range t.Partitions {
			denied = denied || partition.ErrorCode == kerr.TopicAuthorizationFailed.Code
		}
	}
	for _, t := range added.Topics {
		for _, partition := range t.Partitions {
			denied = denied || partition.ErrorCode == kerr.TopicAuthorizationFailed.Code
		}
	}
	if denied {
		return p.target.needs(aclReadWrite)
	}
	return nil
}
