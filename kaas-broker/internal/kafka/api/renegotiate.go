package api

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

var errVersionsOutdated = errors.New("the connection negotiated its API versions before the format level changed")

// renegotiateAfterRaise makes a transactional producer reconnect if it has negotiated its versions
// before the format level was raised.
//
// The Java producer switches to the second transaction protocol when any broker shows
// transaction.version=2, but keeps the versions of its open connections. It would send requests of
// the first protocol without adding its partitions, and its transaction would fail. Transactional
// producers retry after a disconnect.
func (h *Handlers) renegotiateAfterRaise(table Table) {
	if h.Format == nil {
		return
	}
	for i, route := range table {
		if route.Key != kmsg.Produce && route.Key != kmsg.EndTxn && route.Key != kmsg.TxnOffsetCommit {
			continue
		}
		table[i].Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			if usesFirstTransactionProtocol(r.Message) && h.negotiatedEarlier(r.Conn) {
				return func(context.Context) (protocol.Reply, error) { return protocol.Reply{}, errVersionsOutdated }
			}
			return route.Start(ctx, r)
		}
	}
}

func usesFirstTransactionProtocol(request kmsg.Request) bool {
	if produce, is := request.(*kmsg.ProduceRequest); is {
		return produce.TransactionID != nil && produce.Version < produceV2
	}
	return request.GetVersion() < endTxnV2 // the same as stageV2
}

func (h *Handlers) negotiatedEarlier(conn *protocol.Conn) bool {
	sentEpoch, negotiated := conn.FeaturesEpoch()
	_, epoch := h.Format.Finalized()
	return negotiated && sentEpoch < epoch && h.Format.Writable() >= clusterdir.CoordinatorLevel
}
