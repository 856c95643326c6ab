package upgrade

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

const (
	timeout       = time.Minute
	timeoutMillis = int32(timeout / time.Millisecond)
	backoff       = 20 * time.Millisecond
)

// client sends single requests, because a producer or a group member of a client library cannot be
// continued by another process.
type client struct {
	t     *testing.T
	kafka *kgo.Client
	// release is the program of the brokers, and empty if they run this build.
	release string
}

func connect(t *testing.T, bootstrap string, more ...kgo.Opt) *client {
	t.Helper()
	// With fixed versions, a newer broker or client library does not change the requests.
	kafka, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(strings.Split(bootstrap, ",")...), kgo.MaxVersions(kversion.V3_7_0()),
		kgo.RetryBackoffFn(func(int) time.Duration { return backoff }), kgo.MetadataMinAge(backoff),
	}, more...)...)
	must.Succeed(t, err)
	t.Cleanup(kafka.Close)
	return &client{t: t, kafka: kafka}
}

// command runs the kaas command of the brokers' release, because no other may call their operations.
func (c *client) command(arguments ...string) string {
	c.t.Helper()
	seeds := strings.Join(c.kafka.OptValue(kgo.SeedBrokers).([]string), ",")
	program := c.release
	if program == "" {
		program = harness.Binary(c.t)
	}
	return harness.Command{Program: program, Arguments: append(arguments, "-b", seeds), Timeout: 2 * timeout}.Run(c.t)
}

// resultOf is command with the output in JSON.
func resultOf[T any](c *client, arguments ...string) (result T) {
	c.t.Helper()
	must.Succeed(c.t, json.Unmarshal([]byte(c.command(append(arguments, "-o", "json")...)), &result))
	return result
}

// partition names a partition of a topic.
type partition struct {
	topic string
	index int32
}

func (p partition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

// ask fails the test unless the response is free of errors.
func ask[R kmsg.Response](c *client, request kmsg.Request) R {
	c.t.Helper()
	response, err := c.send(request)
	if err != nil {
		c.t.Fatalf("%T: %v\n%+v", request, err, response)
	}
	return response.(R)
}

// do is ask for a response that has nothing else of interest.
func (c *client) do(request kmsg.Request) {
	c.t.Helper()
	ask[kmsg.Response](c, request)
}

// send retries while leaders and coordinators change, and returns the response's first error.
func (c *client) send(request kmsg.Request) (response kmsg.Response, err error) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
	defer cancel()
	for ; ctx.Err() == nil; time.Sleep(backoff) {
		if response, err = c.route(request).Request(ctx, request); err != nil {
			continue
		}
		err = firstError(reflect.ValueOf(response))
		retriable := kerr.IsRetriable(err) || errors.Is(err, kerr.ConcurrentTransactions)
		if !retriable || errors.Is(err, kerr.UnstableOffsetCommit) {
			break
		}
	}
	return response, err
}

// route finds the leader for the requests that franz-go does not route.
func (c *client) route(request kmsg.Request) kmsg.Requestor {
	c.t.Helper()
	var p partition
	switch r := request.(type) {
	case *kmsg.ProduceRequest:
		p = partition{r.Topics[0].Topic, r.Topics[0].Partitions[0].Partition}
	case *kmsg.FetchRequest:
		p = partition{r.Topics[0].Topic, r.Topics[0].Partitions[0].Partition}
	case *kmsg.ShareFetchRequest, *kmsg.ShareAcknowledgeRequest:
		p = jobs
	default:
		return c.kafka
	}
	return c.kafka.Broker(int(c.topic(p.topic).Partitions[p.index].Leader))
}

func (c *client) topic(name string) kmsg.MetadataResponseTopic {
	c.t.Helper()
	return ask[*kmsg.MetadataResponse](c, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &name}}}).Topics[0]
}

// firstError looks at the fields named ErrorCode, at any depth.
func firstError(v reflect.Value) (err error) {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Struct:
		if code := v.FieldByName("ErrorCode"); code.IsValid() {
			err = kerr.ErrorForCode(int16(code.Int()))
		}
		for i := range v.NumField() {
			err = cmp.Or(err, firstError(v.Field(i)))
		}
	case reflect.Slice:
		for i := range v.Len() {
			err = cmp.Or(err, firstError(v.Index(i)))
		}
	}
	return err
}
