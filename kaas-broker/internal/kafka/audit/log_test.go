package audit_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

type line struct {
	Operation, Resource, Details, Result string
	Count                                int
}

// logged returns the lines of one window.
func logged(t *testing.T, events func(*audit.Log)) (lines []line) {
	t.Helper()
	var out bytes.Buffer
	log := audit.New(zerolog.New(&out))
	events(log)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	log.Run(ctx)
	for text := range bytes.Lines(out.Bytes()) {
		var l line
		if err := json.Unmarshal(text, &l); err != nil || len(text) > 2000 {
			t.Fatalf("%s: %v", text, err)
		}
		lines = append(lines, l)
	}
	return lines
}

func client(host int, id string) *protocol.Conn {
	address := netip.AddrFrom4([4]byte{127, 0, byte(host >> 8), byte(host)})
	return protocol.NewConn(protocol.ConnInfo{Subject: auth.Subject{Principal: "User:eve", Addr: address}, ClientID: id})
}

func TestFloodsAreCounted(t *testing.T) {
	const events = 3000
	deny := func(l *audit.Log, c *protocol.Conn, topic string) {
		l.Denied(c, auth.Read, auth.Resource{Type: auth.Topic, Name: topic})
	}
	for name, test := range map[string]struct {
		event func(l *audit.Log, i int)
		lines int
	}{
		"one denial":      {func(l *audit.Log, _ int) { deny(l, client(1, ""), strings.Repeat("x\n", 5000)) }, 2},
		"many client ids": {func(l *audit.Log, i int) { deny(l, client(1, fmt.Sprint(i)), "t") }, 2},
		"many topics":     {func(l *audit.Log, i int) { deny(l, client(1, ""), fmt.Sprint(i)) }, 21},
		"two clients":     {func(l *audit.Log, i int) { deny(l, client(i/(events-1), ""), fmt.Sprint(i)) }, 22},
		"many addresses":  {func(l *audit.Log, i int) { deny(l, client(i, ""), "t") }, 1001},
		"many user names": {func(l *audit.Log, i int) {
			l.AuthenticationFailed(client(1, ""), protocol.AuthenticationFailure{User: fmt.Sprint(i), Err: errors.New("refused")})
		}, 21},
		"changes": {func(l *audit.Log, _ int) { l.AutoCreated(client(1, ""), "t") }, events},
	} {
		lines := logged(t, func(l *audit.Log) {
			for i := range events {
				test.event(l, i)
			}
		})
		sum := 0
		for _, l := range lines {
			sum += max(l.Count, 1)
		}
		if len(lines) != test.lines || sum != events {
			t.Errorf("%s: %d lines stand for %d events, want %d for %d", name, len(lines), sum, test.lines, events)
		}
	}
}

func TestSettingsShowNoSecret(t *testing.T) {
	for _, test := range []struct {
		kind      kmsg.ConfigResourceType
		key       string
		code      int16
		wantValue bool
	}{
		{kmsg.ConfigResourceTypeTopic, "retention.ms", 0, true},
		{kmsg.ConfigResourceTypeTopic, "sasl.jaas.config", 40, false},
		{kmsg.ConfigResourceTypeBroker, "log.retention.ms", 0, true},
		{kmsg.ConfigResourceTypeBroker, "listener.name.tls.ssl.key.password", 0, false},
		{kmsg.ConfigResourceTypeBroker, "listener.name.tls.plain.sasl.jaas.config", 0, false},
		{kmsg.ConfigResourceTypeBroker, "plugin.token", 0, false},
	} {
		lines := logged(t, func(l *audit.Log) {
			l.Changed(client(1, ""), &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
				ResourceType: test.kind, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: test.key, Value: new("1234")}},
			}}}, &kmsg.IncrementalAlterConfigsResponse{Resources: []kmsg.IncrementalAlterConfigsResponseResource{{
				ResourceType: test.kind, ErrorCode: test.code,
			}}})
		})
		if len(lines) != 1 || !strings.Contains(lines[0].Details, test.key) || strings.Contains(lines[0].Details, "1234") != test.wantValue {
			t.Errorf("%s: %+v", test.key, lines)
		}
	}
}
