package fetcher_test

import (
	"encoding/binary"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// mock is a source of one broker and one topic, which has the name of its mirror.
type mock struct {
	*bench
	name string

	mu         sync.Mutex
	changed    chan struct{} // closed and replaced by change
	advertised string
	cluster    string
	id         uuid.UUID
	epoch      int32
	logs       []mockLog // nil: the topic is deleted
	version    int16     // of Fetch
	noSessions bool
	throttle   int32
	// tamper may replace a reply, including its size. nil is no reply.
	tamper func(key kmsg.Key, frame []byte) []byte

	session  []kmsg.FetchRequestTopicPartition
	reported map[int32][2]int64 // log start and end, in the session
	mockTraffic
}

type mockTraffic struct {
	fetches, listed, sent int     // requests, partitions in them, and bytes of records
	served                []int32 // the partitions that got records, in order
}

type mockLog struct {
	start, end int64
	batches    []batch.Batch
}

func (m *mock) seen() mockTraffic {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.mockTraffic
}

func (m *mock) change(edit func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	edit()
	close(m.changed)
	m.changed = make(chan struct{})
}

// write appends batches that have two records and about size bytes.
func (m *mock) write(partition, batches, size int) {
	m.change(func() {
		log := &m.logs[partition]
		for range batches {
			builder := batch.NewBuilder()
			builder.BaseOffset, builder.LeaderEpoch = log.end, m.epoch
			builder.Add(time.Now().UnixMilli(), []byte("a"), []byte("value"))
			builder.Add(time.Now().UnixMilli(), []byte("b"), make([]byte, size))
			b, err := builder.Build()
			must.Succeed(m.T, err)
			log.batches, log.end = append(log.batches, b), log.end+2
		}
	})
}

// truncate leaves the first batches of partition 0 to a leader of that epoch.
func (m *mock) truncate(batches int, epoch int32) {
	m.change(func() {
		m.logs[0].batches, m.logs[0].end, m.epoch = m.logs[0].batches[:batches], int64(2*batches), epoch
	})
}

func (m *mock) serve(conn net.Conn) {
	defer conn.Close()
	for {
		var size uint32
		if binary.Read(conn, binary.BigEndian, &size) != nil {
			return
		}
		r := kbin.Reader{Src: make([]byte, size)}
		io.ReadFull(conn, r.Src)
		request := kmsg.RequestForKey(r.Int16())
		request.SetVersion(r.Int16())
		frame, key := kbin.AppendInt32(make([]byte, 4), r.Int32()), kmsg.Key(request.Key())
		if r.NullableString(); request.IsFlexible() {
			if kmsg.SkipTags(&r); key != kmsg.ApiVersions {
				frame = append(frame, 0)
			}
		}
		if request.ReadFrom(r.Src) != nil {
			return
		}
		m.mu.Lock()
		frame = m.answer(request).AppendTo(frame)
		binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
		if m.tamper != nil {
			frame = m.tamper(key, frame)
		}
		m.mu.Unlock()
		conn.Write(frame)
	}
}

func (m *mock) answer(request kmsg.Request) kmsg.Response {
	response := request.ResponseKind()
	switch r := response.(type) {
	case *kmsg.ApiVersionsResponse:
		for _, api := range [][2]int16{{0, 9}, {1, m.version}, {2, 6}, {3, 11}, {18, 3}, {23, 4}} {
			r.ApiKeys = append(r.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: api[0], MaxVersion: api[1]})
		}
	case *kmsg.MetadataResponse:
		topic := kmsg.MetadataResponseTopic{Topic: &m.name, TopicID: m.id}
		if m.logs == nil {
			topic.ErrorCode = kerr.UnknownTopicOrPartition.Code
		}
		for i := range m.logs {
			topic.Partitions = append(topic.Partitions, kmsg.MetadataResponseTopicPartition{Partition: int32(i), LeaderEpoch: m.epoch})
		}
		r.ClusterID, r.Topics = &m.cluster, append(r.Topics, topic)
		r.Brokers = []kmsg.MetadataResponseBroker{{Host: m.advertised, Port: 9092}}
	case *kmsg.OffsetForLeaderEpochResponse:
		r.Topics = []kmsg.OffsetForLeaderEpochResponseTopic{{Topic: m.name}}
		for _, asked := range request.(*kmsg.OffsetForLeaderEpochRequest).Topics[0].Partitions {
			row := kmsg.OffsetForLeaderEpochResponseTopicPartition{Partition: asked.Partition}
			row.LeaderEpoch, row.EndOffset = m.endOfEpoch(m.logs[asked.Partition], asked.LeaderEpoch)
			r.Topics[0].Partitions = append(r.Topics[0].Partitions, row)
		}
	case *kmsg.ListOffsetsResponse:
		r.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: m.name}}
		for _, asked := range request.(*kmsg.ListOffsetsRequest).Topics[0].Partitions {
			log := m.logs[asked.Partition]
			r.Topics[0].Partitions = append(r.Topics[0].Partitions, kmsg.ListOffsetsResponseTopicPartition{
				Partition: asked.Partition, Offset: map[int64]int64{-2: log.start, -1: log.end}[asked.Timestamp],
			})
		}
	case *kmsg.FetchResponse:
		m.fetch(request.(*kmsg.FetchRequest), r)
	}
	return response
}

func (m *mock) endOfEpoch(log mockLog, asked int32) (epoch int32, end int64) {
	if epoch = asked; asked > m.epoch {
		return -1, -1
	}
	for _, b := range log.batches {
		if b.LeaderEpoch() > asked {
			return epoch, b.BaseOffset()
		}
		epoch = b.LeaderEpoch()
	}
	return epoch, log.end
}

func (m *mock) fetch(request *kmsg.FetchRequest, response *kmsg.FetchResponse) {
	if m.fetches++; request.SessionEpoch == 0 {
		m.session, m.reported = nil, map[int32][2]int64{}
	}
	for _, topic := range request.Topics {
		for _, asked := range topic.Partitions {
			m.listed++
			m.session = append(slices.DeleteFunc(m.session, func(p kmsg.FetchRequestTopicPartition) bool { return p.Partition == asked.Partition }), asked)
		}
	}
	fetch, id := m.fetches, m.id
	rows, urgent := m.read(int(request.MaxBytes))
	if changed := m.changed; !urgent {
		m.mu.Unlock()
		select {
		case <-changed:
		case <-time.After(time.Duration(request.MaxWaitMillis) * time.Millisecond):
		}
		if m.mu.Lock(); fetch != m.fetches {
			return // a later request has the session
		}
		rows, _ = m.read(int(request.MaxBytes))
	}
	for _, row := range rows {
		m.reported[row.Partition] = [2]int64{row.LogStartOffset, row.HighWatermark}
	}
	if response.ThrottleMillis = m.throttle; !m.noSessions {
		response.SessionID = 1
	}
	response.Topics = []kmsg.FetchResponseTopic{{Topic: m.name, TopicID: id, Partitions: rows}}
}

// read has records for only one partition, as a tiered source may.
func (m *mock) read(limit int) (rows []kmsg.FetchResponseTopicPartition, urgent bool) {
	for _, asked := range m.session {
		row := kmsg.NewFetchResponseTopicPartition()
		row.Partition = asked.Partition
		if err := m.refusal(asked); err != nil {
			row.ErrorCode = err.Code
			rows, urgent = append(rows, row), true
			continue
		}
		log, limit := m.logs[asked.Partition], min(limit, int(asked.PartitionMaxBytes))
		row.LogStartOffset, row.HighWatermark = log.start, log.end
		for _, b := range log.batches {
			if have := len(row.RecordBatches); !urgent && have < limit && b.LastOffset() >= asked.FetchOffset {
				if have > 0 {
					b = b[:min(len(b), limit-have)]
				}
				row.RecordBatches = append(row.RecordBatches, b...)
			}
		}
		if row.RecordBatches != nil {
			urgent, m.sent, m.served = true, m.sent+len(row.RecordBatches), append(m.served, row.Partition)
		} else if last, known := m.reported[row.Partition]; known && last == [2]int64{log.start, log.end} {
			continue
		}
		rows = append(rows, row)
	}
	return rows, urgent
}

func (m *mock) refusal(asked kmsg.FetchRequestTopicPartition) *kerr.Error {
	switch {
	case m.logs == nil:
		return kerr.UnknownTopicOrPartition
	case asked.CurrentLeaderEpoch >= 0 && asked.CurrentLeaderEpoch != m.epoch:
		return kerr.FencedLeaderEpoch
	case asked.FetchOffset < m.logs[asked.Partition].start || asked.FetchOffset > m.logs[asked.Partition].end:
		return kerr.OffsetOutOfRange
	}
	return nil
}
