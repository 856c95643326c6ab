package api

// AddPartitionsToTxn, key 24, v0-v5 (KIP-890: several transactions and verify-only requests from
// v4, TRANSACTION_ABORTABLE from v5).
//
// Producers send v0-v3. Brokers send v4-v5, which need CLUSTER_ACTION and no other ACL. If one
// partition is refused, none is added, and the others get OPERATION_NOT_ATTEMPTED. The response is
// sent once the partitions are durably part of the transaction.
//
// Deviations:
//   - A mirror topic gets POLICY_VIOLATION, and CONCURRENT_TRANSACTIONS during its promotion.
//   - A partition that fails verification gets INVALID_TXN_STATE in v4, as in Kafka 3.7 (Kafka 4:
//     TRANSACTION_ABORTABLE).

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// addBetweenBrokers is the first version of AddPartitionsToTxn that brokers send to each other.
const addBetweenBrokers = 4

// addKnowsAbortable is the first version of AddPartitionsToTxn that knows TRANSACTION_ABORTABLE.
const addKnowsAbortable = 5

// addedPartition is one partition of a request.
type addedPartition struct {
	coordinator.TransactionPartition
	err error
}

func (h *Handlers) addPartitionsToTxn(ctx context.Context, r *protocol.Request, request *kmsg.AddPartitionsToTxnRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.AddPartitionsToTxnResponse](request)
	if request.Version >= addBetweenBrokers {
		h.addForBrokers(ctx, r, request, response)
		return response, ctx.Err()
	}
	one := kmsg.AddPartitionsToTxnRequestTransaction{
		TransactionalID: request.TransactionalID, ProducerID: request.ProducerID, ProducerEpoch: request.ProducerEpoch,
	}
	for _, topic := range request.Topics {
		one.Topics = append(one.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic(topic))
	}
	for _, topic := range h.addToTransaction(withConnection(ctx, r), r.Conn, &one, request.Version) {
		answer := kmsg.AddPartitionsToTxnResponseTopic{Topic: topic.Topic}
		for _, partition := range topic.Partitions {
			answer.Partitions = append(answer.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition(partition))
		}
		response.Topics = append(response.Topics, answer)
	}
	return response, ctx.Err()
}

func (h *Handlers) addForBrokers(ctx context.Context, r *protocol.Request, request *kmsg.AddPartitionsToTxnRequest, response *kmsg.AddPartitionsToTxnResponse) {
	if !h.mayCluster(r.Conn, auth.ClusterAction) {
		response.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		return
	}
	response.Transactions = make([]kmsg.AddPartitionsToTxnResponseTransaction, len(request.Transactions))
	forEachID(ctx, r, parallelChanges, len(request.Transactions), func(ctx context.Context, i int) {
		wanted := &request.Transactions[i]
		response.Transactions[i].TransactionalID = wanted.TransactionalID
		response.Transactions[i].Topics = h.addToTransaction(ctx, r.Conn, wanted, request.Version)
	})
}

// addToTransaction adds the partitions of one transaction, or asks about them, and answers each.
func (h *Handlers) addToTransaction(
	ctx context.Context, conn *protocol.Conn, wanted *kmsg.AddPartitionsToTxnRequestTransaction, version int16,
) []kmsg.AddPartitionsToTxnResponseTransactionTopic {
	fromProducer := version < addBetweenBrokers
	var refused error
	if fromProducer {
		refused = h.mayTransact(conn, auth.Write, wanted.TransactionalID)
	}
	partitions, whole := h.partitionsToAdd(conn, wanted, fromProducer)
	switch {
	case refused != nil:
		setEach(partitions, refused)
	case !whole:
		for i := range partitions {
			if partitions[i].err == nil {
				partitions[i].err = kerr.OperationNotAttempted
			}
		}
	default:
		h.addOrVerify(ctx, wanted, partitions, version)
	}
	return addedRows(wanted, partitions)
}

func setEach(partitions []addedPartition, err error) {
	for i := range partitions {
		partitions[i].err = err
	}
}

func (h *Handlers) addOrVerify(ctx context.Context, wanted *kmsg.AddPartitionsToTxnRequestTransaction, partitions []addedPartition, version int16) {
	producer := coordinator.Producer{ID: wanted.ProducerID, Epoch: wanted.ProducerEpoch}
	names := make([]coordinator.TransactionPartition, len(partitions))
	for i := range partitions {
		names[i] = partitions[i].TransactionPartition
	}
	if !wanted.VerifyOnly {
		err := h.Transactions.AddPartitions(ctx, wanted.TransactionalID, producer, once(names))
		setEach(partitions, fencedFrom(knowsFenced, version, err))
		return
	}
	results, err := h.Transactions.VerifyPartitions(ctx, wanted.TransactionalID, producer, names)
	for i := range partitions {
		partitions[i].err = errorAt(results, i, err)
		if version >= addKnowsAbortable {
			partitions[i].err = admitAbortable.abortable(partitions[i].err)
		}
	}
}

// partitionsToAdd finds the partitions of a request in its order. whole says that each may be
// added.
func (h *Handlers) partitionsToAdd(conn *protocol.Conn, wanted *kmsg.AddPartitionsToTxnRequestTransaction, fromProducer bool) (all []addedPartition, whole bool) {
	snapshot := h.Catalog.Snapshot()
	whole = true
	for _, asked := range wanted.Topics {
		topic, known := snapshot.ByName(asked.Topic)
		var err error
		internal := catalog.IsInternal(asked.Topic) && (!known || topic.Internal)
		if fromProducer && (internal || !h.mayTopic(conn, auth.Write, asked.Topic)) {
			err = kerr.TopicAuthorizationFailed
		}
		for _, index := range asked.Partitions {
			partition := addedPartition{err: err}
			partition.Topic, partition.Partition = asked.Topic, index
			switch {
			case err != nil:
			case !known || !topic.HasPartition(index):
				partition.err = kerr.UnknownTopicOrPartition
			case topic.Mirror.Follows():
				partition.err = readOnly(topic, kerr.ConcurrentTransactions)
			default:
				partition.TopicID = topic.ID
			}
			whole = whole && partition.err == nil
			all = append(all, partition)
		}
	}
	return all, whole
}

func addedRows(wanted *kmsg.AddPartitionsToTxnRequestTransaction, partitions []addedPartition) []kmsg.AddPartitionsToTxnResponseTransactionTopic {
	rows := make([]kmsg.AddPartitionsToTxnResponseTransactionTopic, 0, len(wanted.Topics))
	for _, asked := range wanted.Topics {
		row := kmsg.AddPartitionsToTxnResponseTransactionTopic{Topic: asked.Topic}
		for _, partition := range partitions[:len(asked.Partitions)] {
			row.Partitions = append(row.Partitions, kmsg.AddPartitionsToTxnResponseTransactionTopicPartition{
				Partition: partition.Partition, ErrorCode: codeOf(partition.err),
			})
		}
		partitions = partitions[len(asked.Partitions):]
		rows = append(rows, row)
	}
	return rows
}
