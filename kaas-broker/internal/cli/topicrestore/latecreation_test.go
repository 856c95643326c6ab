package topicrestore_test

import (
	"bytes"
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// lateCreation delivers the request for a snapshot late, even if the client has left.
type lateCreation struct {
	net.Conn

	sent func()
}

func (c lateCreation) Write(request []byte) (int, error) {
	if !bytes.Contains(request, []byte(`"operation":"CreateSnapshot"`)) || bytes.Contains(request, []byte(`"dryRun":`)) {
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

// delayPublication makes the rename to a name with the prefix slow, and starts meanwhile beside it.
func (s *site) delayPublication(prefix string, meanwhile func()) {
	s.Inject(s.Process(1).Mount(testcluster.Data).Intercept(func(op vfs.Op) error {
		if op.Kind == vfs.OpRename && !op.After && strings.HasPrefix(op.NewName, prefix) {
			s.faults.Go(meanwhile)
			time.Sleep(3 * time.Second)
		} else if op.Kind == vfs.OpRename && !op.After && strings.HasPrefix(op.Name, ".attempt") {
			time.Sleep(5 * time.Second) // or a sweep removes the attempt first
		}
		return nil
	}))
}

func TestDeletionDoesNotOvertakeAPublication(t *testing.T) {
	t.Run("import", func(t *testing.T) {
		play(t, single, func(s *site) {
			s.backUp()
			ctx, interrupt := context.WithCancel(s.t.Context())
			defer interrupt()
			s.delayPublication("import-", interrupt)
			if r := s.run(ctx, "topics restore orders=copy"+fromNightly); !r.Matches(1, []string{"interrupted"}) {
				s.t.Errorf("%+v", r)
			}
			s.expectStored(testcluster.Data, "nightly")
		})
	})
	t.Run("snapshot", func(t *testing.T) {
		play(t, single, func(s *site) {
			s.backUp()
			s.delayPublication("hourly", func() {
				if r := s.run(s.t.Context(), "snapshots delete hourly"); r.Code != 0 {
					s.t.Errorf("%+v", r)
				}
			})
			s.expect("snapshots create hourly", 1, "canceled")
			s.expectStored(testcluster.Data, "nightly")
		})
	})
}
