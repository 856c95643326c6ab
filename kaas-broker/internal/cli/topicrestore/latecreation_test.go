package topicrestore_test

import (
	"bytes"
	"context"
	"net"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

// lateCreation delivers the request for a snapshot late, even if the client has left.
type lateCreation struct {
	net.Conn

	sent func()
}

func (c lateCreation) Write(request []byte) (int, error) {
	if !bytes.Contains(request, []byte(`"create":`)) || bytes.Contains(request, []byte(`"dryRun":`)) {
		return c.Conn.Write(request)
	}
	late := bytes.Clone(request)
	time.AfterFunc(time.Millisecond, c.sent)
	time.AfterFunc(5*time.Second, func() { _, _ = c.Conn.Write(late) })
	return len(request), nil
}

func (c lateCreation) Close() error {
	time.AfterFunc(6*time.Second, func() { _ = c.Conn.Close() })
	return nil
}

func TestCleanupDoesNotOvertakeTheCreationOfTheImport(t *testing.T) {
	play(t, single, func(s *site) {
		s.backUp()
		ctx, interrupt := context.WithCancel(s.t.Context())
		defer interrupt()
		s.dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := s.Client(1)(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return lateCreation{conn, interrupt}, nil
		}
		if r := s.run(ctx, "topics restore orders=copy"+fromNightly); !r.Matches(1, []string{"interrupted"}) {
			s.t.Errorf("%+v", r)
		}
		s.expectStored(testcluster.Data, "nightly")
	})
}
