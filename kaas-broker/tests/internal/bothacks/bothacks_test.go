package bothacks

import (
	"net"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-codec"
)

type recorder struct {
	net.Conn

	frames [][]byte
}

func (r *recorder) Write(frame []byte) (int, error) {
	r.frames = append(r.frames, frame)
	return len(frame), nil
}

func TestAcksAlternate(t *testing.T) {
	for _, version := range []int16{3, 8, 9, 13} {
		wire := &recorder{}
		c := &conn{Conn: wire}
		for _, id := range []*string{nil, nil, new("transaction"), nil} {
			request := &kmsg.ProduceRequest{Version: version, Acks: -1, TransactionID: id}
			_, err := c.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("client")).AppendRequest(nil, request, 1))
			must.Succeed(t, err)
		}
		var acks []int16
		for _, frame := range wire.frames {
			header, body, err := codec.Latest().ParseRequestHeader(frame[4:])
			must.Succeed(t, err)
			request, err := codec.Latest().DecodeRequest(header, body)
			must.Succeed(t, err)
			acks = append(acks, request.(*kmsg.ProduceRequest).Acks)
		}
		if want := []int16{1, -1, -1, 1}; !slices.Equal(acks, want) {
			t.Errorf("v%d: acks %v, want %v", version, acks, want)
		}
	}
}
