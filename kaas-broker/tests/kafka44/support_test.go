package kafka44

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// site is a client of one cluster.
type site struct {
	t       testing.TB
	address string
	client  *kgo.Client
	admin   *kadm.Client
}

func connect(t testing.TB, address string) *site {
	s := &site{t: t, address: address}
	s.client = s.newClient()
	s.admin = kadm.NewClient(s.client)
	return s
}

func (s *site) newClient(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(s.address, ",")...), kgo.MetadataMinAge(100*time.Millisecond))...)
	must.Succeed(s.t, err)
	s.t.Cleanup(client.Close)
	return client
}

func (s *site) create(topic string, partitions int32, settings map[string]*string) {
	s.t.Helper()
	_, err := s.admin.CreateTopic(s.t.Context(), partitions, 1, settings, topic)
	must.Succeed(s.t, err)
}

var takesLetters = map[string]*string{"errors.deadletterqueue.group.enable": new("true")}

// configure makes a share group start at the first record. Settings are KEY=VALUE.
func (s *site) configure(group string, settings ...string) {
	s.t.Helper()
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group}
	for _, setting := range append(settings, "share.auto.offset.reset=earliest") {
		key, value, _ := strings.Cut(setting, "=")
		resource.Configs = append(resource.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: &value})
	}
	response, err := (&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource}}).RequestWith(s.t.Context(), s.client)
	must.Succeed(s.t, err)
	must.Succeed(s.t, kerr.ErrorForCode(response.Resources[0].ErrorCode))
}

var withLetters = []string{"errors.deadletterqueue.topic.name=dlq.jobs", "errors.deadletterqueue.copy.record.enable=true"}

func (s *site) produce(values ...string) {
	s.t.Helper()
	records := make([]*kgo.Record, len(values))
	for i, value := range values {
		records[i] = &kgo.Record{Topic: "jobs", Value: []byte(value)}
	}
	must.Succeed(s.t, s.client.ProduceSync(s.t.Context(), records...).FirstErr())
}

// expectLetters takes each letter as its value and the values of its headers.
func (s *site) expectLetters(want ...string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	reader := s.newClient(kgo.ConsumeTopics("dlq.jobs"))
	defer reader.Close()
	var got []string
	for len(got) < len(want) && ctx.Err() == nil {
		reader.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			text := string(r.Value)
			for _, header := range r.Headers {
				text += " " + string(header.Value)
			}
			got = append(got, text)
		})
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("the letters are %q, want %q", got, want)
	}
}
