// Package audit writes the audit log: one line in the broker's log for each administrative change,
// each denial by an ACL, and each failed authentication.
//
// A change that took effect is logged at once. Any client can cause the other events at will, so
// their repetitions are counted, and logged once a minute.
package audit

import (
	"context"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// The values of the field "audit".
const (
	eventChange         = "change"
	eventDenial         = "denial"
	eventAuthentication = "authentication"
)

// The values of the field "result" that are not names of Kafka's errors.
const (
	resultOK     = "OK"
	resultDenied = "DENIED"
	resultFailed = "FAILED"
)

// Clients choose most texts, so the length of a line is bounded here.
const (
	maxNameBytes    = 300
	maxDetailsBytes = 4 << 10
)

// Log is a broker's audit log. It is safe for concurrent use.
type Log struct {
	// OmitStreamsPurges leaves out the routine DeleteRecords of Kafka Streams. Set it before use.
	OmitStreamsPurges bool

	logger  zerolog.Logger
	repeats repeats
	tools   tools
}

// New returns a log that writes to logger, at level info.
func New(logger zerolog.Logger) *Log {
	return &Log{logger: logger, tools: tools{conns: map[*protocol.Conn]*usage{}}}
}

// entry is one line.
type entry struct {
	event                        string
	principal, address, clientID string
	declaredBy                   string
	operation, resource, details string
	result                       string
}

func entryOf(event string, conn *protocol.Conn) entry {
	e := entry{event: event, principal: conn.Principal(), clientID: conn.ClientID()}
	if address := conn.Subject().Addr; address.IsValid() {
		e.address = address.String()
	}
	return e
}

// Denied records that a client lacks the ACL for an operation.
func (l *Log) Denied(conn *protocol.Conn, operation auth.Operation, resource auth.Resource) {
	e := entryOf(eventDenial, conn)
	e.operation, e.resource, e.result = operation.String(), resource.Type.String()+":"+resource.Name, resultDenied
	l.record(e)
}

// AuthenticationFailed is for protocol.Config.
func (l *Log) AuthenticationFailed(conn *protocol.Conn, failure protocol.AuthenticationFailure) {
	e := entryOf(eventAuthentication, conn)
	if failure.User != "" {
		e.principal = "User:" + failure.User
	}
	e.operation, e.resource, e.details, e.result = failure.Mechanism, "LISTENER:"+conn.Listener(), failure.Err.Error(), resultFailed
	l.record(e)
}

// Declared records a change that a custom resource has caused, such as "KafkaTopic/orders". After
// an error the details are left out, because their values have not been validated.
func (l *Log) Declared(by, operation, resource, details string, err error) {
	e := entry{event: eventChange, declaredBy: by, operation: operation, resource: resource, details: details, result: resultOK}
	if err != nil {
		e.details, e.result = "", resultFailed
	}
	l.record(e)
}

// Run logs the counted repetitions once a minute, and when ctx ends.
func (l *Log) Run(ctx context.Context) error {
	ticker := time.NewTicker(repeatWindow)
	defer ticker.Stop()
	for running := true; running; {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			running = false
		}
		for _, r := range l.repeats.drain() {
			l.write(r.entry, r.count)
		}
	}
	return nil
}

func (l *Log) record(e entry) {
	e.principal, e.clientID = truncate(e.principal, maxNameBytes), truncate(e.clientID, maxNameBytes)
	e.resource, e.details = truncate(e.resource, maxNameBytes), truncate(e.details, maxDetailsBytes)
	if e.result == resultOK || l.repeats.admit(e) {
		l.write(e, 0)
	}
}

func (l *Log) write(e entry, count int) {
	line := l.logger.Info().Str("audit", e.event)
	for _, field := range [...][2]string{
		{"principal", e.principal},
		{"address", e.address},
		{"client_id", e.clientID},
		{"declared_by", e.declaredBy},
		{"operation", e.operation},
		{"resource", e.resource},
		{"details", e.details},
		{"result", e.result},
	} {
		if field[1] != "" {
			line.Str(field[0], field[1])
		}
	}
	if count > 0 {
		line.Int("count", count)
	}
	line.Msg("audit")
}

func truncate(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "..."
}
