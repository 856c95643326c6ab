package brokertest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// timeout bounds each call that waits for brokers. It is generous, for loaded CI machines.
	timeout = 2 * time.Minute
	// The wait between two attempts doubles, because most take only a few milliseconds to succeed.
	firstPollInterval = time.Millisecond
	maxPollInterval   = 20 * time.Millisecond
	// adminClientID marks this package's own requests, which Intercept leaves alone.
	adminClientID = "kaas-brokertest"
)

// permanentError is an error that ends await at once.
type permanentError struct{ error }

var errStopped = permanentError{errors.New("no broker is running")}

// await repeats attempt until it succeeds. It fails the test after a permanent error or the timeout.
func await(t reporter, what string, attempt func(context.Context) error) {
	t.Helper()
	// Not the test's context, which has ended when cleanup functions run.
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	backoff := retry.Backoff{Initial: firstPollInterval, Max: maxPollInterval}
	for {
		err := attempt(ctx)
		if err == nil {
			return
		}
		if errors.As(err, new(permanentError)) {
			t.Fatalf("%s: %v", what, err)
		}
		select {
		case <-ctx.Done():
			t.Fatalf("%s: not done after %v: %v", what, timeout, err)
		case <-time.After(backoff.Next()):
		}
	}
}

// responseError is the error of a response. It is permanent unless Kafka's clients would retry.
func responseError(code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	if err != nil && message != nil {
		err = fmt.Errorf("%s (%w)", *message, err)
	}
	if err != nil && !kerr.IsRetriable(err) {
		return permanentError{err}
	}
	return err
}

// request sends one request to exactly this broker. A client library would choose the broker itself,
// and be compiled into every test that uses this package.
func (r *run) request(ctx context.Context, request kmsg.Request, response kmsg.Response) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", r.admin)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	raw := rawconn.New(conn, adminClientID)
	if err := raw.Send(request); err != nil {
		return err
	}
	frame, err := raw.Receive(timeout)
	if err != nil {
		return err
	}
	response.SetVersion(request.GetVersion())
	_, err = rawconn.Decode(frame, response)
	return err
}

// metadata asks for the brokers and for these topics, and creates none.
func (r *run) metadata(ctx context.Context, topics ...string) (*kmsg.MetadataResponse, error) {
	request := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{}}
	for _, topic := range topics {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	response := &kmsg.MetadataResponse{}
	return response, r.request(ctx, request, response)
}

func (r *run) createTopic(ctx context.Context, name string, partitions int32, config map[string]string) (*kmsg.CreateTopicsResponseTopic, error) {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: partitions, ReplicationFactor: -1}
	for key, value := range config {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	request := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 30_000, Topics: []kmsg.CreateTopicsRequestTopic{topic}}
	response := &kmsg.CreateTopicsResponse{}
	if err := r.request(ctx, request, response); err != nil {
		return nil, err
	}
	return &response.Topics[0], nil
}
