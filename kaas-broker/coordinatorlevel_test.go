package broker

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"path"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/stores"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// A takeover was admitted at level 3, and freezes before it has fenced the slot's leader.
func TestFrozenTakeoverOfASlotFailsAfterTheLowering(t *testing.T) {
	playFaulty(t, 3, nil, func(f *faulty) {
		engine, err := storage.NewEngine(storage.Options{})
		succeed(f.t, err)
		defer engine.Close()
		slots := f.nodes[0].stores.Slots
		dir, err := f.server.Client("frozen").Process("frozen").OpenDir(path.Join(slots.JournalRoot, stores.SlotPath(0)))
		succeed(f.t, err)
		taken, err := engine.Take(f.t.Context(), dir, storage.TakeOptions{
			Label: "frozen", Config: slot.Config(), Volume: slots.Volume, JournalRoot: slots.JournalRoot, Path: stores.SlotPath(0),
			Entitled: func() error {
				succeed(f.t, f.updateLevel(f.nodes[0], downgrade, 2, false))
				return nil
			},
		})
		if err == nil {
			taken.Abandon()
		}
		if !errors.Is(err, storage.ErrFenced) {
			f.t.Errorf("the takeover ended with %v", err)
		}
	})
}

func TestProtocolsAreFinalizedWhenEveryBrokerServesThem(t *testing.T) {
	playFaulty(t, 3, startingAt(2), func(f *faulty) {
		controller, others := f.roles()
		f.hideLevelFrom(others[0])
		f.expectError(f.updateLevel(controller, upgrade, 3, false), kerr.RequestTimedOut, "has not applied the level")
		if level := controller.format.Writable(); level != 3 {
			f.t.Errorf("the controller is at level %d", level)
		}
		f.expectShown(2, f.nodes...)
		before := f.expectProtocols(false, f.nodes...)
		f.kill(controller)
		f.faults[others[0].config.BrokerID].Store(nil)
		time.Sleep(30 * time.Second)
		f.expectShown(3, others...)
		if after := f.expectProtocols(true, others...); after <= before {
			f.t.Errorf("the epoch of the features went from %d to %d", before, after)
		}
	})
}

func TestTransactionalProducerRenegotiatesAfterARaise(t *testing.T) {
	playFaulty(t, 1, func(f *faulty) { asSingleBroker(f); startingAt(2)(f) }, func(f *faulty) {
		at := f.nodes[0]
		connect := func() net.Conn {
			conn, err := f.network.Host("10.1.0.1").Dial(f.t.Context(), "tcp", at.Addr("PLAINTEXT").String())
			succeed(f.t, err)
			succeed(f.t, exchange(conn, &kmsg.ApiVersionsRequest{}))
			return conn
		}
		cases := []struct {
			request kmsg.Request
			closes  bool
			conn    net.Conn
		}{
			{request: &kmsg.ProduceRequest{Version: 9, Acks: -1}},
			{request: &kmsg.ProduceRequest{Version: 9, Acks: -1, TransactionID: new("id")}, closes: true},
			{request: &kmsg.TxnOffsetCommitRequest{Version: 3, TransactionalID: "id", Group: billing}, closes: true},
			{request: &kmsg.EndTxnRequest{Version: 3, TransactionalID: "id"}, closes: true},
		}
		for i := range cases {
			cases[i].conn = connect()
			succeed(f.t, exchange(cases[i].conn, cases[i].request))
		}
		succeed(f.t, f.updateLevel(at, upgrade, 3, false))
		for _, c := range cases {
			if err := exchange(c.conn, c.request); (err != nil) != c.closes {
				f.t.Errorf("%+v on a connection from before the raise: %v", c.request, err)
			}
			fresh := connect()
			succeed(f.t, exchange(fresh, c.request))
			_, _ = c.conn.Close(), fresh.Close()
		}
	})
}

// exchange sends a request, and discards its response.
func exchange(conn net.Conn, request kmsg.Request) error {
	if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 1)); err != nil {
		return err
	}
	var size int32
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return err
	}
	_, err := io.CopyN(io.Discard, conn, int64(size))
	return err
}
