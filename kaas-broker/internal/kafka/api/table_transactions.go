package api

import "github.com/twmb/franz-go/pkg/kmsg"

// transactionRoutes are the APIs of producers and their transactions.
func (h *Handlers) transactionRoutes() Table {
	return Table{
		{Key: kmsg.InitProducerID, Start: inTurn(h.initProducerID), MaxVersion: upTo(5)},
		{Key: kmsg.AddPartitionsToTxn, Start: inTurn(h.addPartitionsToTxn), MaxVersion: upTo(5)},
		{Key: kmsg.AddOffsetsToTxn, Start: inTurn(h.addOffsetsToTxn), MaxVersion: upTo(4)},
		{Key: kmsg.EndTxn, Start: inTurn(h.endTxn), MaxVersion: upTo(5)},
		{Key: kmsg.WriteTxnMarkers, Start: inTurn(h.writeTxnMarkers), MaxVersion: upTo(2)},
		{Key: kmsg.TxnOffsetCommit, Start: inTurn(h.txnOffsetCommit), MaxVersion: upTo(6)},
		{Key: kmsg.DescribeProducers, Start: inTurn(h.describeProducers)},
		{Key: kmsg.DescribeTransactions, Start: inTurn(h.describeTransactions)},
		{Key: kmsg.ListTransactions, Start: inTurn(h.listTransactions), MaxVersion: upTo(2)},
	}
}
