package throttle

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// Groups returns groups whose waits, for members or for the log, are no work of the client's.
func Groups(groups api.Groups) api.Groups { return waitingGroups{groups} }

type waitingGroups struct{ api.Groups }

func (g waitingGroups) Join(ctx context.Context, id string, r group.JoinRequest) (group.JoinResult, error) {
	defer worktime.Pause(ctx)()
	return g.Groups.Join(ctx, id, r)
}

func (g waitingGroups) Sync(ctx context.Context, id string, r group.SyncRequest) (group.SyncResult, error) {
	defer worktime.Pause(ctx)()
	return g.Groups.Sync(ctx, id, r)
}

func (g waitingGroups) Leave(ctx context.Context, id string, members []group.LeaveRequest) ([]error, error) {
	defer worktime.Pause(ctx)()
	return g.Groups.Leave(ctx, id, members)
}

func (g waitingGroups) ConsumerHeartbeat(ctx context.Context, id string, h consumer.Heartbeat) (consumer.HeartbeatResult, error) {
	defer worktime.Pause(ctx)()
	return g.Groups.ConsumerHeartbeat(ctx, id, h)
}

func (g waitingGroups) StreamsHeartbeat(ctx context.Context, id string, h streams.Heartbeat) (streams.HeartbeatResult, error) {
	defer worktime.Pause(ctx)()
	return g.Groups.StreamsHeartbeat(ctx, id, h)
}

func (g waitingGroups) Commit(ctx context.Context, id string, r coordinator.CommitRequest) ([]error, error) {
	defer worktime.Pause(ctx)()
	return g.Groups.Commit(ctx, id, r)
}

func (g waitingGroups) Delete(ctx context.Context, id string) error {
	defer worktime.Pause(ctx)()
	return g.Groups.Delete(ctx, id)
}

func (g waitingGroups) DeleteOffsets(ctx context.Context, id string, partitions []offset.Partition) ([]error, error) {
	defer worktime.Pause(ctx)()
	return g.Groups.DeleteOffsets(ctx, id, partitions)
}

func (g waitingGroups) ShareHeartbeat(ctx context.Context, id string, h share.Heartbeat) (consumer.HeartbeatResult, error) {
	defer worktime.Pause(ctx)()
	return g.Groups.ShareHeartbeat(ctx, id, h)
}

func (g waitingGroups) ResetShareOffsets(ctx context.Context, id string, starts map[share.Partition]int64) error {
	defer worktime.Pause(ctx)()
	return g.Groups.ResetShareOffsets(ctx, id, starts)
}

func (g waitingGroups) DeleteShareOffsets(ctx context.Context, id string, topics []string) (map[string]bool, error) {
	defer worktime.Pause(ctx)()
	return g.Groups.DeleteShareOffsets(ctx, id, topics)
}

// Transactions does the same for transactions.
func Transactions(transactions api.Transactions) api.Transactions {
	return waitingTransactions{transactions}
}

type waitingTransactions struct{ api.Transactions }

func (t waitingTransactions) InitProducerID(ctx context.Context, id string, r coordinator.InitProducer) (coordinator.Producer, error) {
	defer worktime.Pause(ctx)()
	return t.Transactions.InitProducerID(ctx, id, r)
}

func (t waitingTransactions) AddPartitions(ctx context.Context, id string, p coordinator.Producer, partitions []coordinator.TransactionPartition) error {
	defer worktime.Pause(ctx)()
	return t.Transactions.AddPartitions(ctx, id, p, partitions)
}

func (t waitingTransactions) AddPartitionsV2(ctx context.Context, id string, p coordinator.Producer, partitions []coordinator.TransactionPartition) (int64, error) {
	defer worktime.Pause(ctx)()
	return t.Transactions.AddPartitionsV2(ctx, id, p, partitions)
}

func (t waitingTransactions) VerifyPartitions(ctx context.Context, id string, p coordinator.Producer, partitions []coordinator.TransactionPartition) ([]error, error) {
	defer worktime.Pause(ctx)()
	return t.Transactions.VerifyPartitions(ctx, id, p, partitions)
}

func (t waitingTransactions) AddOffsets(ctx context.Context, id string, p coordinator.Producer, group string) error {
	defer worktime.Pause(ctx)()
	return t.Transactions.AddOffsets(ctx, id, p, group)
}

func (t waitingTransactions) StageOffsets(ctx context.Context, group string, r coordinator.StageRequest) ([]error, error) {
	defer worktime.Pause(ctx)()
	return t.Transactions.StageOffsets(ctx, group, r)
}

func (t waitingTransactions) EndTransaction(ctx context.Context, id string, p coordinator.Producer, commit bool) error {
	defer worktime.Pause(ctx)()
	return t.Transactions.EndTransaction(ctx, id, p, commit)
}

func (t waitingTransactions) EndTransactionV2(ctx context.Context, id string, p coordinator.Producer, commit bool) (coordinator.Producer, error) {
	defer worktime.Pause(ctx)()
	return t.Transactions.EndTransactionV2(ctx, id, p, commit)
}
