package api

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// Route is one API: its handler, and which broker runs it.
type Route struct {
	Key kmsg.Key
	// Pipelined, Grace and Start are those of protocol.API.
	Pipelined bool
	Grace     time.Duration
	Start     protocol.StartFunc
	// MaxVersion returns the highest version that is offered now; see upTo. nil: the versions of
	// codec.Lookup.
	MaxVersion func() int16

	// OnController selects the requests that are forwarded to the active controller. nil: the broker
	// that receives a request handles it.
	OnController func(kmsg.Request) bool
	// Internal handles, on the active controller, the requests that a broker sends on its own behalf.
	// nil: brokers send none.
	Internal protocol.StartFunc
	// Repeatable selects the requests that may be forwarded again when the outcome of an attempt is
	// unknown. nil: none.
	Repeatable func(kmsg.Request) bool
	// Uncertain builds the response for a forwarded request whose outcome stays unknown. Routes with
	// OnController need it.
	Uncertain func(kmsg.Request) kmsg.Response
	// Audit logs a response that Start has not made. nil: the API is not administrative.
	Audit func(*protocol.Conn, kmsg.Request, kmsg.Response)
}

// Table has one route for each API.
type Table []Route

// APIs converts the table for the protocol server.
func (t Table) APIs() []protocol.API {
	apis := make([]protocol.API, len(t))
	for i, route := range t {
		apis[i] = protocol.API{
			Key: route.Key.Int16(), Pipelined: route.Pipelined, Grace: route.Grace, Start: route.Start,
			MaxVersion: route.MaxVersion,
		}
	}
	return apis
}

// Find returns the route of an API key, or the zero Route if the API is not served.
func (t Table) Find(key int16) Route {
	if i := slices.IndexFunc(t, func(route Route) bool { return route.Key.Int16() == key }); i >= 0 {
		return t[i]
	}
	return Route{}
}

// notOffered is the highest version of an API that is not advertised.
const notOffered = -1

// upTo offers an API up to a version.
func upTo(version int16) func() int16 { return func() int16 { return version } }

func always(kmsg.Request) bool { return true }

// unlessOnlyLoggers keeps a request local if it configures nothing but loggers: log levels belong
// to one process.
func unlessOnlyLoggers(request kmsg.Request) bool {
	var types []kmsg.ConfigResourceType
	switch r := request.(type) {
	case *kmsg.AlterConfigsRequest:
		for _, resource := range r.Resources {
			types = append(types, resource.ResourceType)
		}
	case *kmsg.IncrementalAlterConfigsRequest:
		for _, resource := range r.Resources {
			types = append(types, resource.ResourceType)
		}
	}
	isOther := func(t kmsg.ConfigResourceType) bool { return t != kmsg.ConfigResourceTypeBrokerLogger }
	return len(types) == 0 || slices.ContainsFunc(types, isOther)
}
