package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// Deps are what the operations work on. All but MeterProvider are required.
type Deps struct {
	// Kafka has the broker's identity, catalog, authorizer and audit log.
	Kafka      *api.Handlers
	Brokers    Brokers
	Partitions Partitions
	Topics     Topics
	Snapshots  Snapshots
	Mirrors    Mirrors
	Problems   *problems.Board
	Checkup    func(context.Context, adminapi.CheckupQuery) adminapi.Checkup
	// Connections returns nil while the broker starts.
	Connections func() *protocol.Server
	// HasQuota reports whether a producer_byte_rate applies to a client.
	HasQuota func(principal, clientID string) bool

	MeterProvider metric.MeterProvider
}

// Server executes the operations on one broker. It is safe for concurrent use.
type Server struct {
	Deps
	executed metric.Int64Counter
}

// New returns a server. An error comes from the views of the meter provider.
func New(d Deps) (*Server, error) {
	if d.MeterProvider == nil {
		d.MeterProvider = noop.NewMeterProvider()
	}
	meter := d.MeterProvider.Meter("github.com/kaas-rs/kaas/kaas-broker")
	executed, err := meter.Int64Counter("kaas.admin.operations", metric.WithUnit("{request}"),
		metric.WithDescription("Requests for kaas's own operations that this broker has executed, by operation and outcome: ok or failed."))
	if err != nil {
		return nil, fmt.Errorf("metrics: %w", err)
	}
	return &Server{Deps: d, executed: executed}, nil
}

// Mount makes the route of DescribeConfigs serve envelopes, and all routes refuse outdated commands.
func (s *Server) Mount(routes api.Table) {
	for i := range routes {
		route := &routes[i]
		s.refuseOutdated(route)
		if route.Key != kmsg.DescribeConfigs {
			continue
		}
		route.Start = s.serving(route.Start)
		route.OnController = func(request kmsg.Request) bool { return requestedRow(request).on != addressee }
		route.Repeatable = func(request kmsg.Request) bool { return requestedRow(request).repeatable }
		route.Uncertain = uncertain
		route.Audit = s.audit
	}
}

func requestedRow(request kmsg.Request) row {
	e, _ := adminapi.EnvelopeOf(request)
	return rowOf(e.Operation)
}

func (s *Server) serving(describeConfigs protocol.StartFunc) protocol.StartFunc {
	return func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		request, found := adminapi.EnvelopeOf(r.Message)
		if !found {
			return describeConfigs(ctx, r)
		}
		return func(ctx context.Context) (protocol.Reply, error) {
			answer := s.serve(ctx, r, request)
			response := responseWith(r.Message, answer)
			s.audit(r.Conn, r.Message, response)
			// The response is in memory as a message, and encoded.
			return protocol.Reply{Message: response}, r.Charge(ctx, 2*int64(len(answer.Body)))
		}
	}
}

// serve authorizes, executes and counts an operation.
func (s *Server) serve(ctx context.Context, r *protocol.Request, request adminapi.Envelope) adminapi.Envelope {
	row := rowOf(request.Operation)
	if row.execute == nil {
		return adminapi.Envelope{} // the client reads adminapi.ErrOldBroker
	}
	c := &call{Server: s, conn: r.Conn, deadline: r.Received.Add(time.Duration(request.TimeoutMillis) * time.Millisecond)}
	response := adminapi.Envelope{Operation: row.name}
	err := c.authorize(row.rule)
	if err == nil {
		var answer any
		answer, err = row.execute(c, ctx, request.Body)
		response.Body, _ = json.Marshal(answer) // strings and numbers always encode
	}
	outcome := "ok"
	if err != nil {
		outcome = "failed"
		response.Outcome = s.outcomeOf(ctx, row, err)
	}
	if response.ErrorCode == kerr.NotLeaderForPartition.Code {
		return response // another broker executes it
	}
	s.executed.Add(ctx, 1, metric.WithAttributes(attribute.String("operation", row.name), attribute.String("outcome", outcome)))
	return response
}

func (s *Server) outcomeOf(ctx context.Context, row row, err error) adminapi.Outcome {
	if !row.hidesCauses {
		return adminapi.Outcome{ErrorCode: api.ErrorCode(err), ErrorMessage: err.Error()}
	}
	code, message := s.Kafka.Refusal(ctx, row.name, err)
	return adminapi.Outcome{ErrorCode: code, ErrorMessage: message}
}

func responseWith(request kmsg.Request, answer adminapi.Envelope) kmsg.Response {
	response := &kmsg.DescribeConfigsResponse{Version: request.GetVersion()}
	adminapi.Put(&response.UnknownTags, answer)
	return response
}

// uncertain answers an operation that a lost controller may have executed.
func uncertain(request kmsg.Request) kmsg.Response {
	e, _ := adminapi.EnvelopeOf(request)
	return responseWith(request, adminapi.Envelope{
		Operation: e.Operation, Outcome: adminapi.Outcome{ErrorCode: kerr.RequestTimedOut.Code, ErrorMessage: api.UncertainMessage},
	})
}

func (s *Server) audit(conn *protocol.Conn, request kmsg.Request, response kmsg.Response) {
	asked, _ := adminapi.EnvelopeOf(request)
	row := rowOf(asked.Operation)
	if row.record == nil {
		return
	}
	answer, _ := adminapi.EnvelopeOf(response)
	if r := row.record(asked.Body, answer); r.operation != "" {
		s.Kafka.Audit.Executed(conn, r.operation, r.resource, r.details, answer.ErrorCode)
	}
}

// controllerTimeout bounds the operations that may wait for a source cluster or for the volume.
const controllerTimeout = 30 * time.Second

// call is one request for an operation.
type call struct {
	*Server
	conn     *protocol.Conn
	deadline time.Time // until which the client waits
}

func (c *call) authorize(r rule) error {
	switch {
	case r.acl == checkedByFunction || c.mayCluster(r.acl):
		return nil
	case r.denial != "":
		return adminapi.Refuse(kerr.ClusterAuthorizationFailed, "%s", r.denial)
	default:
		return kerr.ClusterAuthorizationFailed
	}
}

// hasACL is for a check that refuses nothing: it filters a list, or another ACL will do instead.
func (c *call) hasACL(operation auth.Operation, resource auth.ResourceType, name string) bool {
	return c.Kafka.Authorizer.Authorize(c.conn.Subject(), operation, auth.Resource{Type: resource, Name: name})
}

// may is hasACL, and logs a denial.
func (c *call) may(operation auth.Operation, resource auth.ResourceType, name string) bool {
	allowed := c.hasACL(operation, resource, name)
	if !allowed {
		c.Kafka.Audit.Denied(c.conn, operation, auth.Resource{Type: resource, Name: name})
	}
	return allowed
}

func (c *call) mayCluster(operation auth.Operation) bool {
	return c.may(operation, auth.Cluster, auth.ClusterName)
}

func (c *call) mayCreate(topic string) bool {
	return c.hasACL(auth.Create, auth.Cluster, auth.ClusterName) || c.may(auth.Create, auth.Topic, topic)
}

// seesTopic reports whether a list for the client may name a topic.
func (c *call) seesTopic(topic string) bool { return c.hasACL(auth.Describe, auth.Topic, topic) }
