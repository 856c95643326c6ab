package operations

import (
	"cmp"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

func (o *observer) records() (err error) {
	for name, t := range o.view.Topics {
		for i, p := range t.Partitions {
			const earliest, earliestLocal = -2, -4
			index, leader := int32(i), toNode(int32(p.Leader))
			if p.Start, err = o.offset(leader, name, index, earliest); err != nil {
				return err
			}
			if p.LocalStart = p.Start; o.remote {
				if p.LocalStart, err = o.offset(leader, name, index, earliestLocal); err != nil {
					return err
				}
			}
			if p.Uncommitted, err = o.read(name, index, p, 0); err == nil {
				p.Committed, err = o.read(name, index, p, 1)
			}
			if err != nil {
				return fmt.Errorf("read %s/%d: %w", name, i, err)
			}
		}
	}
	return nil
}

func (o *observer) offset(leader route, topic string, index int32, timestamp int64) (int64, error) {
	response, err := call[*kmsg.ListOffsetsResponse](o.client, leader, &kmsg.ListOffsetsRequest{
		Version: 8, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{
			{Partition: index, CurrentLeaderEpoch: -1, Timestamp: timestamp},
		}}},
	})
	if err != nil {
		return 0, err
	}
	return response.Topics[0].Partitions[0].Offset, nil
}

// read also sets the partition's end and stable offset.
func (o *observer) read(topic string, index int32, p *model.PartitionView, isolation int8) (all []model.Record, _ error) {
	level := []kgo.IsolationLevel{kgo.ReadUncommitted(), kgo.ReadCommitted()}[isolation]
	for offset, empty := p.Start, int32(0); empty < 3; {
		response, err := call[*kmsg.FetchResponse](o.client, toNode(int32(p.Leader)), &kmsg.FetchRequest{
			Version: 11, ReplicaID: -1, MaxWaitMillis: 500 * empty, MinBytes: 1, MaxBytes: 1 << 20, IsolationLevel: isolation, SessionEpoch: -1,
			Topics: []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{
				{Partition: index, CurrentLeaderEpoch: -1, FetchOffset: offset, PartitionMaxBytes: 1 << 20},
			}}},
		})
		if err != nil {
			return nil, err
		}
		row := &response.Topics[0].Partitions[0]
		records, next, err := decode(row, offset, level)
		for _, r := range records {
			all, p.Fetched[r.Offset] = append(all, recordOf(r)), wholeRecord(*r)
		}
		p.End, p.Stable = row.HighWatermark, row.LastStableOffset
		if err != nil || next >= []int64{p.End, p.Stable}[isolation] {
			return all, err
		}
		if empty++; next > offset {
			offset, empty = next, 0
		}
	}
	if isolation == 1 && p.Stable < p.End { // it may wait in a gap before an open transaction; the model checks that it is one
		return all, nil
	}
	return nil, fmt.Errorf("a consumer cannot get from its last record to the end, %d", p.End)
}

func decode(row *kmsg.FetchResponseTopicPartition, from int64, level kgo.IsolationLevel) (records []*kgo.Record, next int64, _ error) {
	decoded, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: from, IsolationLevel: level}, row, decompressor, nil)
	return decoded.Records, next, decoded.Err
}

// wholeRecord has those attributes of the batch that compaction must keep.
func wholeRecord(r kgo.Record) model.Response {
	attributes := r.Attrs
	r.Attrs = kgo.RecordAttrs{}
	return wholeResponse(struct{ Fetch, TimestampType, Transactional any }{r, attributes.TimestampType(), attributes.IsTransactional()})
}

func recordOf(r *kgo.Record) model.Record {
	return model.Record{Offset: r.Offset, Key: string(r.Key), Value: cmp.Or(string(r.Value), model.Tombstone)}
}

var decompressor = kgo.DefaultDecompressor()

func (o *observer) positions() error {
	for name, g := range o.view.Groups {
		set := func(topic string, index int32, offset int64, row any) error {
			if p := o.partition(topic, index); p == nil {
				return fmt.Errorf("the group %s has an offset in %s/%d, which does not exist", name, topic, index)
			} else if offset >= 0 {
				p.Positions[name], p.Offsets[name] = offset, wholeResponse(row)
			}
			return nil
		}
		read := o.committedOffsets
		if g.Share {
			read = o.startOffsets
		}
		if err := read(name, set); err != nil {
			return err
		}
	}
	return nil
}

func (o *observer) committedOffsets(group string, set func(string, int32, int64, any) error) error {
	response, err := call[*kmsg.OffsetFetchResponse](o.client, o.coordinator(groupKey, group), &kmsg.OffsetFetchRequest{Version: 7, Group: group})
	for i := 0; err == nil && i < len(response.Topics); i++ {
		for _, p := range response.Topics[i].Partitions {
			err = cmp.Or(err, set(response.Topics[i].Topic, p.Partition, p.Offset, struct{ OffsetFetch any }{p}))
		}
	}
	return err
}

func (o *observer) startOffsets(group string, set func(string, int32, int64, any) error) error {
	response, err := call[*kmsg.DescribeShareGroupOffsetsResponse](o.client, o.coordinator(groupKey, group),
		&kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: group}}})
	if err != nil {
		return err
	}
	for _, t := range response.Groups[0].Topics {
		for _, p := range t.Partitions {
			err = cmp.Or(err, set(t.Topic, p.Partition, p.StartOffset, struct{ DescribeShareGroupOffsets any }{p}))
		}
	}
	return err
}
