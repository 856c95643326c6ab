package operations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
)

const requestTimeout = 40 * time.Second

// client sends single requests. Unlike a library it caches nothing, so it sees each change at once.
type client struct {
	site     *site
	user, id string
	conns    map[int32]*rawconn.Conn
	// impatient makes no second attempt, for a caller that begins again by itself.
	impatient bool
}

func (s *site) client(user string) *client {
	if s.clients[user] == nil {
		s.clients[user] = &client{site: s, user: user, id: user, conns: map[int32]*rawconn.Conn{}}
	}
	return s.clients[user]
}

func (s *site) hangUp() {
	for _, c := range s.clients {
		c.close()
	}
}

func (c *client) close() {
	for node, conn := range c.conns {
		conn.Close()
		delete(c.conns, node)
	}
}

// route finds the node for a request.
type route func() (int32, error)

func toNode(node int32) route { return func() (int32, error) { return node, nil } }

func (c *client) anyBroker() (int32, error) {
	for _, p := range c.site.Processes() {
		if p.Lives() {
			return int32(p.Node), nil
		}
	}
	return 0, errors.New("no broker runs")
}

// leader leaves the refusal of an unknown partition to a broker.
func (c *client) leader(topic string, partition int32) route {
	return func() (int32, error) {
		request := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}
		response, err := call[*kmsg.MetadataResponse](c, c.anyBroker, request)
		if response == nil {
			return 0, err
		}
		for _, p := range response.Topics[0].Partitions {
			if p.Partition == partition {
				return p.Leader, kerr.ErrorForCode(p.ErrorCode)
			}
		}
		return c.anyBroker()
	}
}

const groupKey, transactionKey = 0, 1

func (c *client) coordinator(kind int8, key string) route {
	return func() (int32, error) {
		request := &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorType: kind, CoordinatorKey: key}
		response, err := call[*kmsg.FindCoordinatorResponse](c, c.anyBroker, request)
		if err != nil {
			return 0, err
		}
		return response.NodeID, nil
	}
}

// ask is call with the retries of a client library.
func ask[R kmsg.Response](c *client, to route, request kmsg.Request) (R, error) {
	deadline := time.Now().Add(requestTimeout)
	for backoff := 10 * time.Millisecond; ; backoff = min(2*backoff, time.Second) {
		response, err := call[R](c, to, request)
		refusal, refused := errors.AsType[*kerr.Error](err)
		final := refused && (!refusal.Retriable || refusal == kerr.UnknownTopicOrPartition) || errors.Is(err, rawconn.ErrMalformed)
		if err == nil || final || c.impatient || time.Now().After(deadline) {
			return response, err
		}
		time.Sleep(backoff)
	}
}

// tell is ask for a request whose response has only error codes.
func tell(c *client, to route, request kmsg.Request) error {
	_, err := ask[kmsg.Response](c, to, request)
	return err
}

// call also fails with the first error code in the response.
func call[R kmsg.Response](c *client, to route, request kmsg.Request) (none R, _ error) {
	node, err := to()
	if err != nil {
		return none, err
	}
	if c.site.Size() == 1 {
		node = 1 // a single broker has no node id
	}
	conn, err := c.connect(node)
	if err != nil {
		return none, err
	}
	response, err := conn.Call(request, requestTimeout)
	if err != nil {
		conn.Close()
		delete(c.conns, node)
		return none, fmt.Errorf("%s to broker %d: %w", kmsg.NameForKey(request.Key()), node, err)
	}
	if err := firstError(reflect.ValueOf(response).Elem()); err != nil {
		return response.(R), fmt.Errorf("%s: %w", kmsg.NameForKey(request.Key()), err)
	}
	return response.(R), nil
}

func (c *client) connect(node int32) (*rawconn.Conn, error) {
	if conn := c.conns[node]; conn != nil {
		return conn, nil
	}
	if node < 1 {
		return nil, kerr.LeaderNotAvailable
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	socket, err := c.site.Client(1)(ctx, "tcp", c.site.Process(int(node)).Address())
	if err != nil {
		return nil, err
	}
	conn := rawconn.New(socket, c.id)
	if c.site.sasl {
		_, err = conn.Call(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"}, requestTimeout)
		_, failed := conn.Call(&kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: []byte("\x00" + c.user + "\x00" + password)}, requestTimeout)
		if err = cmp.Or(err, failed); err != nil {
			return nil, errors.Join(err, conn.Close())
		}
	}
	c.conns[node] = conn
	return conn, nil
}

func firstError(v reflect.Value) (err error) {
	switch {
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		for i := 0; i < v.Len() && err == nil; i++ {
			err = firstError(v.Index(i))
		}
	case v.Kind() == reflect.Struct:
		for _, name := range []string{"ErrorCode", "AcknowledgeErrorCode"} {
			if code := v.FieldByName(name); code.IsValid() && code.Int() != 0 {
				return kerr.ErrorForCode(int16(code.Int()))
			}
		}
		for i := 0; i < v.NumField() && err == nil; i++ {
			err = firstError(v.Field(i))
		}
	}
	return err
}
