package telemetry

import (
	"context"
	"encoding/json"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
)

// traced runs a broker in memory and returns its spans once it has ended.
func traced(t *testing.T, log zerolog.Logger, work func(client *kgo.Client)) tracetest.SpanStubs {
	t.Helper()
	recorder := tracetest.NewSpanRecorder()
	c, err := config.Load(config.Input{Args: []string{"--health-addr", "off", "--listeners", "PLAINTEXT://127.0.0.1:0"}})
	if err != nil {
		t.Fatal(err)
	}
	b, err := broker.Open(t.Context(), broker.Options{Config: c, Logger: log, TracerProvider: trace.NewTracerProvider(trace.WithSpanProcessor(recorder))})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- b.Run(ctx) }()
	defer func() {
		cancel()
		<-ended
	}()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr("PLAINTEXT").String()), kgo.AllowAutoTopicCreation(), kgo.ClientID("shop"),
		kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		t.Fatal(err)
	}
	work(client)
	client.Close()
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	ended <- nil
	return tracetest.SpanStubsFromReadOnlySpans(recorder.Ended())
}

// find returns the first span of a name that has all these attributes, as text.
func find(t *testing.T, spans tracetest.SpanStubs, name string, attributes map[string]string) tracetest.SpanStub {
	t.Helper()
	for _, span := range spans {
		missing := len(attributes)
		for _, has := range span.Attributes {
			if want, asked := attributes[string(has.Key)]; asked && has.Value.String() == want {
				missing--
			}
		}
		if span.Name == name && missing == 0 {
			return span
		}
	}
	t.Errorf("no span %s with %v", name, attributes)
	return tracetest.SpanStub{}
}

func TestSpansOfClients(t *testing.T) {
	spans := traced(t, zerolog.Nop(), func(client *kgo.Client) {
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("x")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		client.PollFetches(t.Context())
		metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), client)
		if err != nil {
			t.Fatal(err)
		}
		lost := kmsg.NewPtrProduceRequest()
		lost.Acks, lost.TimeoutMillis = -1, 1000
		partition := kmsg.NewProduceRequestTopicPartition()
		partition.Partition = 7
		lost.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", TopicID: metadata.Topics[0].TopicID, Partitions: []kmsg.ProduceRequestTopicPartition{partition}}}
		if _, err := lost.RequestWith(t.Context(), client); err != nil {
			t.Fatal(err)
		}
	})
	find(t, spans, "Produce", map[string]string{"kafka.partitions": `["orders-0"]`, "kafka.acks": "-1", "kafka.client.id": "shop"})
	find(t, spans, "Fetch", map[string]string{"kafka.partitions": `["orders-0"]`})
	find(t, spans, "takeover", map[string]string{"kafka.partition": "orders-0", "kafka.leader.epoch": "1"})
	failed := find(t, spans, "Produce", map[string]string{"kafka.errors": `["orders-7: ` + kerr.UnknownTopicOrPartition.Message + `"]`})
	if failed.Status.Code != codes.Error {
		t.Errorf("status %v", failed.Status)
	}
}

// lines keeps what is logged.
type lines struct {
	mutex sync.Mutex
	text  strings.Builder
}

func (l *lines) Write(p []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.text.Write(p)
}

// A line that is logged during a takeover leads to its span.
func TestLogLinesHaveTheirSpan(t *testing.T) {
	var log lines
	spans := traced(t, zerolog.New(&log), func(client *kgo.Client) {
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("x")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	})
	span := find(t, spans, "takeover", map[string]string{"kafka.partition": "orders-0"}).SpanContext
	for line := range strings.Lines(log.text.String()) {
		var fields map[string]any
		if err := json.Unmarshal([]byte(line), &fields); err != nil {
			t.Fatal(err)
		}
		if fields["message"] != "took over partition" || fields["partition"] != "orders-0" {
			continue
		}
		if fields["trace_id"] != span.TraceID().String() || fields["span_id"] != span.SpanID().String() {
			t.Errorf("%s does not lead to the trace %s and the span %s", line, span.TraceID(), span.SpanID())
		}
		return
	}
	t.Errorf("no takeover in:\n%s", log.text.String())
}
