package api

import "github.com/twmb/franz-go/pkg/kmsg"

// transactionRoutes are the APIs of producers and their transactions.
func (h *Handlers) transactionRoutes() Table {
	return Table{
		{Key: kmsg.InitProducerID, Start: inTurn(h.initProducerID)},
		{Key: kmsg.AddPartitionsToTxn, Start: inTurn(h.addPartitionsToTxn)},
		{Key: kmsg.AddOffsetsToTxn, Start: inTurn(h.addOffsetsToTxn)},
		{Key: kmsg.EndTxn, Start: inTurn(h.endTxn)},
		{Key: kmsg.WriteTxnMarkers, Start: inTurn(h.writeTxnMarkers)},
		{Key: kmsg.TxnOffsetCommit, Start: inTurn(h.txnOffsetCommit)},
		{Key: kmsg.DescribeProducers, Start: inTurn(h.describeProducers)},
		{Key: kmsg.DescribeTransactions, Start: inTurn(h.describeTransactions)},
		{Key: kmsg.ListTransactions, Start: inTurn(h.listTransactions)},
	}
}
