package filesystems

import (
	"context"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/bothacks"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// rawProducer writes to one partition at one broker, and never looks for another leader. A real
// client would leave a replaced leader before that could acknowledge anything wrongly.
type rawProducer struct {
	address   string
	partition int32
	conn      *rawconn.Conn
	sent      int
}

// produce sends one record without a retry, with acks=1 and acks=all in turn. It returns the
// record's offset, or -1 if the broker answered with an error code.
func (p *rawProducer) produce(ctx context.Context, value string) (offset int64, err error) {
	if p.conn == nil {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", p.address)
		if err != nil {
			return -1, err
		}
		p.conn = rawconn.New(conn, "producer")
	}
	conn := p.conn
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if offset, err = p.exchange(value); err != nil {
		p.close()
	}
	return offset, err
}

func (p *rawProducer) exchange(value string) (int64, error) {
	builder := batch.NewBuilder()
	builder.Add(time.Now().UnixMilli(), nil, []byte(value))
	records, err := builder.Build()
	if err != nil {
		return -1, err
	}
	acks := bothacks.Of(p.sent)
	p.sent++
	request := &kmsg.ProduceRequest{Version: 8, Acks: acks, TimeoutMillis: int32(timeout.Milliseconds()), Topics: []kmsg.ProduceRequestTopic{{
		Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: p.partition, Records: records}},
	}}}
	response, err := p.conn.Call(request, time.Hour) // only the context may end the wait for a frozen broker
	if err != nil {
		return -1, err
	}
	if result := response.(*kmsg.ProduceResponse).Topics[0].Partitions[0]; result.ErrorCode == 0 {
		return result.BaseOffset, nil
	}
	return -1, nil
}

func (p *rawProducer) close() {
	if p.conn != nil {
		p.conn.Close()
		p.conn = nil
	}
}
