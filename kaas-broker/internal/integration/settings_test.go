package integration_test

import (
	"bytes"
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// configure sets a key of a broker's resource while it runs; nil deletes it.
func configure(t *testing.T, client *kgo.Client, kind kmsg.ConfigResourceType, name, key string, value *string) {
	t.Helper()
	config := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	config.Name, config.Value = key, value
	if value == nil {
		config.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kind, name
	resource.Configs = append(resource.Configs, config)
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = append(request.Resources, resource)
	response, err := request.RequestWith(within(t), client)
	if err == nil {
		err = kerr.ErrorForCode(response.Resources[0].ErrorCode)
	}
	if err != nil {
		t.Fatalf("set %s: %v", key, err)
	}
}

// What all topics inherit changes at once for those that there are, and is still so after a restart.
func TestTopicsInheritSettingsOfARunningBroker(t *testing.T) {
	t.Parallel()
	plain := kgo.ProducerBatchCompression(kgo.NoCompression())
	memory := vfs.NewMem(256 << 20)
	b := open(t, broker.Options{Memory: memory})
	stop := serve(t, b)
	client := newClient(t, b, plain)
	if err := b.CreateTopic(within(t), "t", 1, nil); err != nil {
		t.Fatal(err)
	}
	large := &kgo.Record{Topic: "t", Value: bytes.Repeat([]byte("x"), 3000)}
	produce := func(client *kgo.Client) error { return client.ProduceSync(within(t), large).FirstErr() }
	if err := produce(client); err != nil {
		t.Fatal(err)
	}
	largest := "2000"
	configure(t, client, kmsg.ConfigResourceTypeBroker, "", "message.max.bytes", &largest)
	if err := produce(client); !errors.Is(err, kerr.MessageTooLarge) {
		t.Fatalf("a batch that is too large now: %v", err)
	}
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	b = open(t, broker.Options{Memory: memory})
	serve(t, b)
	client = newClient(t, b, plain)
	if err := produce(client); !errors.Is(err, kerr.MessageTooLarge) {
		t.Fatalf("a batch that is too large, after a restart: %v", err)
	}
	configure(t, client, kmsg.ConfigResourceTypeBroker, "", "message.max.bytes", nil)
	if err := produce(client); err != nil {
		t.Fatalf("with the setting deleted: %v", err)
	}
}

func TestConnectionsAreBoundedByARunningBrokersSettings(t *testing.T) {
	b := open(t, broker.Options{})
	serve(t, b)
	client := newClient(t, b)
	one := "1" // the client's own
	configure(t, client, kmsg.ConfigResourceTypeBroker, "0", "max.connections.per.ip", &one)
	other := newClient(t, b, kgo.RetryTimeout(1), kgo.RequestRetries(0))
	if err := other.Ping(within(t)); err == nil {
		t.Error("a connection is accepted although its address has as many as it may")
	}
	configure(t, client, kmsg.ConfigResourceTypeBroker, "0", "max.connections.per.ip", nil)
	if err := newClient(t, b).Ping(within(t)); err != nil {
		t.Errorf("with the setting deleted: %v", err)
	}
}

// Offsets in a transaction that was never begun are refused, unless verification is disabled.
func TestVerificationEndsWhileTheBrokerRuns(t *testing.T) {
	b := open(t, broker.Options{})
	serve(t, b)
	client := newClient(t, b, kgo.MaxVersions(kversion.V3_7_0())) // newer requests add the group in any case
	if err := b.CreateTopic(within(t), "t", 1, nil); err != nil {
		t.Fatal(err)
	}
	expect := func(producer int64, want error) {
		t.Helper()
		topic := kmsg.NewTxnOffsetCommitRequestTopic()
		topic.Topic, topic.Partitions = "t", []kmsg.TxnOffsetCommitRequestTopicPartition{kmsg.NewTxnOffsetCommitRequestTopicPartition()}
		request := kmsg.NewPtrTxnOffsetCommitRequest()
		request.TransactionalID, request.Group, request.ProducerID, request.Generation = "nobody", "g", producer, -1
		request.Topics = append(request.Topics, topic)
		response, err := request.RequestWith(within(t), client)
		if err == nil {
			err = kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
		}
		if !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
	const key = "transaction.partition.verification.enable"
	off := "false"
	expect(7, kerr.InvalidProducerIDMapping)
	configure(t, client, kmsg.ConfigResourceTypeBroker, "", key, &off)
	expect(7, nil)
	configure(t, client, kmsg.ConfigResourceTypeBroker, "", key, nil)
	expect(8, kerr.InvalidProducerIDMapping)
}

// lines is a log that is read while it is written.
type lines struct {
	mutex sync.Mutex
	text  strings.Builder
}

func (l *lines) Write(p []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.text.Write(p)
}

func (l *lines) has(text string) bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return strings.Contains(l.text.String(), text)
}

func TestLevelOfTheLogChangesWhileTheBrokerRuns(t *testing.T) {
	log := &lines{}
	b := open(t, broker.Options{Logger: zerolog.New(log).Level(zerolog.InfoLevel)})
	serve(t, b)
	client := newClient(t, b)
	if err := b.CreateTopic(within(t), "quiet", 1, nil); err != nil {
		t.Fatal(err)
	}
	level := "DEBUG"
	configure(t, client, kmsg.ConfigResourceTypeBrokerLogger, "0", "kafka.log.LogManager", &level)
	if err := b.CreateTopic(within(t), "told", 1, nil); err != nil {
		t.Fatal(err)
	}
	if log.has("quiet-0") || !log.has("told-0") {
		t.Errorf("logged:\n%s", log.text.String())
	}
}
