package transcripts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

const (
	deadLetterTopic = "errors.deadletterqueue.topic.name"
	copyRecords     = "errors.deadletterqueue.copy.record.enable=true"
	takesLetters    = "errors.deadletterqueue.group.enable=true"
)

// deadLettersScript rejects records of groups that have a dead-letter topic (KIP-1191).
func deadLettersScript(t *Talk) {
	t.enableDeadLetters()
	for _, name := range []string{"__letters", "", "elsewhere", "a/b"} {
		t.Ask("the name "+strconv.Quote(name), 1, alterConfigs(kmsg.ConfigResourceTypeGroupConfig, "named", alteration{setKey, deadLetterTopic, &name}))
	}
	for _, c := range []struct {
		name, topic string
		settings    []string // of the topic
		copying     bool
	}{
		{"headers", "dlq.headers", []string{takesLetters}, false},
		{"copied", "dlq.copied", []string{takesLetters}, true},
		{"small", "dlq.small", []string{takesLetters, "max.message.bytes=1500"}, true},
		{"compacted", "dlq.compacted", []string{takesLetters, "cleanup.policy=compact"}, true},
		{"disabled", "dlq.disabled", nil, true},
		{"unprefixed", "letters", []string{takesLetters}, true},
	} {
		t.Topic(c.topic, 1, c.settings...)
		t.failRecords(c.name, c.topic, c.copying)
		t.Letters(c.name, c.topic, 0)
	}
	t.failRecords("missing", "dlq.missing", false)
	t.Ask("a missing topic is not created", 4, describeTopicSettings("dlq.missing"))
}

func deadLetterCreationScript(t *Talk) {
	t.enableDeadLetters()
	t.failRecords("created", "letters", true)
	t.Learn("letters")
	t.Letters("created", "letters", 0)
	t.Ask("its partitions", 13, metadataRequest("letters"))
	t.Ask("its settings", 4, describeTopicSettings("letters"), "-*Synonyms*")
}

func (t *Talk) enableDeadLetters() {
	request := updateFeature("share.version", 2, upgrade)
	request.ValidateOnly = false
	t.Ask("share.version 2", 2, request)
	t.Settle()
}

func describeTopicSettings(topic string) *kmsg.DescribeConfigsRequest {
	return &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		ConfigNames: []string{"errors.deadletterqueue.group.enable", "message.timestamp.type", "cleanup.policy"},
	}}}
}

// failRecords gives a new group five records. It rejects the first three, releases the fourth up to
// the delivery limit, and accepts the fifth.
func (t *Talk) failRecords(name, topic string, copying bool) {
	settings := []string{deadLetterTopic + "=" + topic, "share.delivery.count.limit=2"}
	if copying {
		settings = append(settings, copyRecords)
	}
	a, records := t.queue("failing-"+name, settings...), batch.NewBuilder()
	now := time.Now().UnixMilli()
	records.Compression = batch.Gzip
	records.Add(now, []byte("key"), []byte("value"), batch.Header{Key: "own", Value: []byte("header")})
	records.Add(now, nil, []byte("without a key"))
	records.Add(now, []byte("large"), []byte(strings.Repeat("x", 2000)))
	records.Add(now, []byte("without a value"), nil)
	records.Add(now, []byte("good"), []byte("record"))
	t.Prepare(9, produceTo(a.topic, bytesOf(records)))
	for offset, decisions := range [][]int8{{ackReject}, {ackRelease, ackReject}, {ackReject}, {ackRelease, ackRelease}, {ackAccept}} {
		for _, decision := range decisions {
			t.Prepare(2, a.limited(1))
			t.Prepare(2, a.acknowledging(ack(int64(offset), int64(offset), decision)))
		}
	}
	// Kafka stores the end of a record that waited for its letter only with a later write.
	for deadline := time.Now().Add(5 * time.Second); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		topics := t.Prepare(1, describeShareOffsets(a.group, a.topic)).(*kmsg.DescribeShareGroupOffsetsResponse).Groups[0].Topics
		if topics[0].Partitions[0].Lag == 0 {
			return
		}
	}
}

// Letters records the letters of a partition, by the offsets of their sources.
func (t *Talk) Letters(name, topic string, partition int32) {
	request := fetch(0, fetchTopic(topic, [16]byte{}, partition, 0))
	set := t.Prepare(11, request).(*kmsg.FetchResponse).Topics[0].Partitions[0].RecordBatches
	exchange := t.exchange("the letters of "+name, request.Key(), request.Version)
	exchange.Lines = []Line{{}}
	for b, rest, err := batch.Next(set); err == nil; b, rest, err = batch.Next(rest) {
		for record, err := range b.Records(nil, batch.SiteTool, 0) {
			if err != nil {
				t.test.Fatalf("the letters of %s: %v", name, err)
			}
			var headers []string
			for _, header := range record.Headers {
				headers = append(headers, header.Key+":"+strconv.Quote(string(header.Value)))
			}
			exchange.Lines = append(exchange.Lines, Line{Path: fmt.Sprintf("Letters[%s]", record.Headers[2].Value), Fields: []Field{
				{"time", timeText(b.BaseTimestamp() + record.TimestampDelta)},
				{"key", bytesText(record.Key)},
				{"value", bytesText(record.Value)},
				{"headers", "[" + strings.Join(headers, ", ") + "]"},
			}})
		}
	}
	slices.SortFunc(exchange.Lines, func(a, b Line) int { return strings.Compare(a.Path, b.Path) })
	t.exchanges = append(t.exchanges, exchange)
}
