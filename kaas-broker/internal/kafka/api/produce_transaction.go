package api

import (
	"cmp"
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

const (
	// magicAt is where every record format has its version.
	magicAt = 16
	// batchMagic is the version of record batches. The older formats are message sets.
	batchMagic = 2
)

// hasBatchHeader reports whether records begin with the whole header of a record batch.
func hasBatchHeader(records []byte) bool {
	return len(records) >= batch.HeaderSize && records[magicAt] == batchMagic
}

func isTransactional(records []byte) bool {
	return hasBatchHeader(records) && batch.Batch(records).Transactional()
}

// verify asks about the batches that are not yet known to be part of the transaction they claim.
// The error is about the request as a whole.
func (c *produceCall) verify(ctx context.Context, r *protocol.Request) error {
	id := c.request.TransactionID
	if id == nil {
		return kerr.TransactionalIDAuthorizationFailed
	}
	if err := c.handlers.mayTransact(c.conn, auth.Write, *id); err != nil {
		return err
	}
	how := admissionOf(c.request.Version, produceV2)
	producer, unknown, err := c.unverified(how)
	if err != nil {
		return err
	}
	if len(unknown) > 0 {
		c.admit(ctx, how, *id, producer, unknown)
	}
	// Without an epoch for each transaction, a batch that the client has given up and aborted would
	// pass for one of the next transaction.
	if how != admitAdded && abandoned(ctx, r)() {
		for i := range c.appends {
			c.appends[i].err = cmp.Or(c.appends[i].err, errBatchAbandoned)
		}
	}
	return nil
}

var errBatchAbandoned = refuse(kerr.RequestTimedOut, "the client has closed the connection")

// unverified lists the batches of the request's producer for partitions in which it has no
// transaction open. That is once for each partition and transaction: with what is appended then the
// transaction is open. The error is about the request as a whole.
func (c *produceCall) unverified(how admission) (coordinator.Producer, []*pendingAppend, error) {
	producer := coordinator.Producer{ID: batch.NoProducerID}
	var unknown []*pendingAppend
	for i := range c.appends {
		pending := &c.appends[i]
		b, is := pending.inTransaction(how)
		if !is {
			continue
		}
		if producer.ID >= 0 && b.ProducerID() != producer.ID {
			return producer, nil, refuse(kerr.InvalidProducerIDMapping, "the request has transactional batches of more than one producer id")
		}
		producer = coordinator.Producer{ID: b.ProducerID(), Epoch: b.ProducerEpoch()}
		if pending.err != nil {
			continue
		}
		verification, open := pending.partition.Verify(producer.ID, producer.Epoch)
		switch {
		case open:
		case how != admitVerified && pending.isFenced(producer):
			pending.err = verificationError(how, coordinator.ErrProducerFenced)
		default:
			pending.verification = &verification
			unknown = append(unknown, pending)
		}
	}
	return producer, unknown, nil
}

// isFenced reports whether the partition knows a higher epoch of the producer. Then the coordinator
// need not be asked, which may have replaced the producer id and would give a fatal error.
func (p *pendingAppend) isFenced(producer coordinator.Producer) bool {
	state, known := p.partition.Producer(producer.ID)
	return known && state.Epoch > producer.Epoch
}

// inTransaction returns the batch if its transaction has to be open. Without a producer id it
// belongs to none, whatever it claims.
func (p *pendingAppend) inTransaction(how admission) (batch.Batch, bool) {
	if p.topic == nil || !isTransactional(p.sent.Records) || !p.topic.Effective.VerifyTransactions && how != admitAdded {
		return nil, false
	}
	b := batch.Batch(p.sent.Records)
	return b, b.ProducerID() >= 0
}

func (c *produceCall) addPartitions(
	ctx context.Context, id string, producer coordinator.Producer, names []coordinator.TransactionPartition, appends []*pendingAppend,
) error {
	openAt, err := c.handlers.Transactions.AddPartitionsV2(ctx, id, producer, names)
	if err != nil {
		return err
	}
	for _, pending := range appends {
		*pending.verification = pending.verification.Added(openAt)
	}
	return nil
}

// admit has the transaction's coordinator verify or add all partitions at once, and leaves its
// answers in the appends.
func (c *produceCall) admit(ctx context.Context, how admission, id string, producer coordinator.Producer, unknown []*pendingAppend) {
	names := make([]coordinator.TransactionPartition, len(unknown))
	for i, pending := range unknown {
		names[i] = coordinator.TransactionPartition{Topic: pending.topic.Name, TopicID: pending.topic.ID, Partition: pending.sent.Partition}
	}
	var results []error
	var err error
	if how == admitAdded {
		results = make([]error, len(names))
		err = c.addPartitions(ctx, id, producer, names, unknown)
	} else {
		results, err = c.handlers.Transactions.VerifyPartitions(ctx, id, producer, names)
	}
	for i, pending := range unknown {
		pending.err = verificationError(how, errorAt(results, i, err))
		c.noteVerification(ctx, pending)
	}
}

func (c *produceCall) noteVerification(ctx context.Context, pending *pendingAppend) {
	result := "refused"
	switch {
	case pending.err == nil:
		result = "granted"
	case errors.Is(pending.err, kerr.NotEnoughReplicas), errors.Is(pending.err, coordinator.ErrConcurrentTransactions):
		result = "later"
	}
	c.handlers.Verifications.Add(ctx, 1, metric.WithAttributes(attribute.String("result", result)))
}

// verificationError makes of an answer of the coordinator one that producers know, as Kafka does.
// The message leaves out the description of the new code, which names another cause.
func verificationError(how admission, err error) error {
	switch {
	case errors.Is(err, coordinator.ErrProducerFenced):
		return refuse(kerr.InvalidProducerEpoch, "%v", err)
	case errors.Is(err, coordinator.ErrInvalidTransactionState):
		return refuse(kafkaError(how.abortable(err)), "the partition is not in an open transaction: it was not added, or the transaction has ended")
	case errors.Is(err, coordinator.ErrConcurrentTransactions) && how == admitAdded:
		return err
	case errors.Is(err, coordinator.ErrConcurrentTransactions), errors.Is(err, coordinator.ErrLoading), errors.Is(err, coordinator.ErrNotCoordinator),
		errors.Is(err, coordinator.ErrFeatureDisabled), errors.Is(err, group.ErrNotAvailable):
		return refuse(kerr.NotEnoughReplicas, "the transaction could not be verified: %v", err)
	}
	return err
}
