package protocol_test

import (
	"crypto/tls"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

func TestZeroOptions(t *testing.T) {
	type options struct {
		Config   protocol.Config
		Listener protocol.Listener
		TLS      protocol.TLSConfig
		API      protocol.API
	}
	refused := []string{
		"Config", "Config.Listeners", "Listener", "Listener.Name", "Listener.Address",
		"TLS", "TLS.CertFile", "TLS.KeyFile", "API", "API.Start",
	}
	files := newAuthority(t).issue(t, "server").write(t, t.TempDir())
	eachField(t, func(t *testing.T, field string, leaveOut func(*options)) {
		o := options{TLS: *files, API: metadata()}
		o.TLS.MinVersion, o.TLS.MaxVersion = tls.VersionTLS12, tls.VersionTLS13
		o.Listener = protocol.Listener{Name: "SSL", Address: "127.0.0.1:0", TLS: &o.TLS, MaxConnections: 9, ConnectionRate: 99}
		o.Config = protocol.Config{Listeners: make([]protocol.Listener, 1), APIs: make([]protocol.API, 1), Limits: protocol.Limits{
			MaxConnections: 9, MaxConnectionsPerIP: 9, ConnectionRate: 99, MaxIdle: time.Hour,
			MaxRequestBytes: 1 << 20, MaxPlainBytes: 1 << 20, MaxUnauthenticatedBytes: 1 << 20,
			InFlightRequests: 9, InFlightBytes: 1 << 20, TotalInFlightBytes: 1 << 20, TotalPlainBytes: 1 << 20,
			SendBufferBytes: 1 << 20, SendTimeout: time.Hour, ReceiveTimeout: time.Hour, HandshakeTimeout: time.Hour,
		}}
		leaveOut(&o)
		copy(o.Config.Listeners, []protocol.Listener{o.Listener})
		copy(o.Config.APIs, []protocol.API{o.API})
		if _, err := protocol.New(o.Config); (err != nil) != slices.Contains(refused, field) {
			t.Fatalf("New: %v", err)
		} else if err != nil {
			return
		}
		if o.Listener.TLS == nil {
			o.Config.Listeners[0].Name = "PLAINTEXT"
			call[*kmsg.MetadataResponse](dial(t, serve(t, o.Config)), metadataRequest())
			return
		}
		c := dialTLS(t, serve(t, o.Config), nil)
		call[*kmsg.ApiVersionsResponse](c, kmsg.NewPtrApiVersionsRequest())
		if o.Config.APIs != nil && o.API.Key != 0 {
			call[*kmsg.MetadataResponse](c, metadataRequest())
		}
	})
}

// eachField runs test for each exported field of T, including nested ones, and once for none.
// leaveOut sets that field to its zero value.
func eachField[T any](t *testing.T, test func(t *testing.T, field string, leaveOut func(*T))) {
	t.Run("complete", func(t *testing.T) { test(t, "", func(*T) {}) })
	var visit func(prefix string, parent []int, of reflect.Type)
	visit = func(prefix string, parent []int, of reflect.Type) {
		for f := range of.Fields() {
			if !f.IsExported() {
				continue
			}
			name, index := prefix+f.Name, slices.Concat(parent, f.Index)
			t.Run(name, func(t *testing.T) {
				test(t, name, func(o *T) { reflect.ValueOf(o).Elem().FieldByIndex(index).SetZero() })
			})
			if f.Type.Kind() == reflect.Struct {
				visit(name+".", index, f.Type)
			}
		}
	}
	visit("", nil, reflect.TypeFor[T]())
}
