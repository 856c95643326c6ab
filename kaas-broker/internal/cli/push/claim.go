package push

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

const (
	// claimInterval is how long a command writes without checking that it is still the newest.
	claimInterval = time.Second
	// handoverDelay is how long a new command waits for the last writes of the previous one.
	handoverDelay = 3 * time.Second

	transactionTimeoutMillis = 10_000 // no transaction is ever begun
)

// claim is the command's transactional id on the target. It gives all commands the same producer
// id. Each command raises its epoch, and stops when another has. That keeps two commands from
// filling the same hole. Records do not depend on it, because their sequences guard them.
type claim struct {
	target     *cluster
	id         string
	producerID int64 // -1 while unknown
	epoch      int16
	lost       context.CancelCauseFunc

	checking  *semaphore.Weighted // guards checkedAt
	checkedAt time.Time
}

func (c *claim) explain(err error) error {
	return c.target.explain(err, fmt.Sprintf("Write on the transactional id %s (--transactional-id names another)", c.id))
}

// describe returns nil if the target does not know the transactional id.
func (c *claim) describe(ctx context.Context) (*kmsg.DescribeTransactionsResponseTransactionState, error) {
	request := kmsg.NewPtrDescribeTransactionsRequest()
	request.TransactionalIDs = []string{c.id}
	response, err := request.RequestWith(ctx, c.target.raw)
	switch {
	case err != nil:
		return nil, c.explain(err)
	case len(response.TransactionStates) != 1:
		return nil, c.explain(admin.ErrNoAnswer)
	case response.TransactionStates[0].ErrorCode == kerr.TransactionalIDNotFound.Code:
		return nil, nil
	}
	return &response.TransactionStates[0], c.explain(kerr.ErrorForCode(response.TransactionStates[0].ErrorCode))
}

// look learns the producer id of earlier commands, and changes nothing.
func (c *claim) look(ctx context.Context) error {
	state, err := c.describe(ctx)
	if err != nil || state == nil {
		return err
	}
	if c.producerID = state.ProducerID; state.State != "Empty" {
		return refusef("an application on the target uses the transactional id %s: name another with --transactional-id", c.id)
	}
	return nil
}

// take makes earlier commands stop. The caller must not write for handoverDelay.
func (c *claim) take(ctx context.Context) error {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = &c.id, transactionTimeoutMillis
	response, err := request.RequestWith(ctx, c.target.raw)
	if err == nil {
		c.producerID, c.epoch, err = response.ProducerID, response.ProducerEpoch, kerr.ErrorForCode(response.ErrorCode)
	}
	if errors.Is(err, kerr.ConcurrentTransactions) {
		return retryError{err}
	}
	return c.explain(err)
}

// check ends the command if a newer one has started.
func (c *claim) check(ctx context.Context) error {
	if err := c.checking.Acquire(ctx, 1); err != nil {
		return err
	}
	defer c.checking.Release(1)
	if time.Since(c.checkedAt) < claimInterval {
		return nil
	}
	state, err := c.describe(ctx)
	if err != nil {
		return err
	}
	// An unused transactional id expires. Then nobody else has taken it.
	if state != nil && (state.ProducerID != c.producerID || state.ProducerEpoch != c.epoch) {
		err := refusef("another kaas mirror push has taken over the transactional id %s, and continues the copy: let it finish, "+
			"and run one at a time; commands for different topics each need their own --transactional-id", c.id)
		c.lost(err)
		return err
	}
	c.checkedAt = time.Now()
	return nil
}
