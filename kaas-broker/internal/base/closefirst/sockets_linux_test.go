package closefirst

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
)

const testLimit = 1024

func orPanic[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func descriptors() int {
	count, _ := limits.OpenFiles()
	return count
}

// listen lowers the limit of the process until the test ends.
func listen(t *testing.T, limit int64) (*Sockets, net.Listener) {
	var before syscall.Rlimit
	orPanic(0, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &before))
	orPanic(0, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: testLimit, Max: before.Max}))
	t.Cleanup(func() { syscall.Setrlimit(syscall.RLIMIT_NOFILE, &before) })
	s := New(limit, zerolog.Nop())
	l := orPanic(s.Listen(t.Context(), "127.0.0.1:0"))
	t.Cleanup(func() { l.Close() })
	return s, l
}

func connect(t *testing.T, s *Sockets, l net.Listener) (dialed, accepted net.Conn) {
	dialed, accepted = orPanic(s.Dial(t.Context(), "tcp", l.Addr().String())), orPanic(l.Accept())
	for _, c := range []net.Conn{dialed, accepted} {
		c.SetDeadline(time.Now().Add(time.Minute))
		t.Cleanup(func() { c.Close() })
	}
	return dialed, accepted
}

func TestSocketsWorkWithAnyLimit(t *testing.T) {
	for name, test := range map[string]struct {
		limit      int64
		duplicates int
	}{
		"usual": {testLimit, 3}, "unknown": {0, 0}, "tiny": {200, 0}, "above the real one": {1 << 62, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s, l := listen(t, test.limit)
			dialed, accepted := connect(t, s, l)
			before := descriptors()
			s.Activate()
			s.Activate()
			if used, _ := s.OpenFiles(); used != before || descriptors()-before != test.duplicates {
				t.Errorf("%d descriptors became %d, and count as %d", before, descriptors(), used)
			}
			server := accepted.(interface {
				syscall.Conn // for sendfile
				CloseWrite() error
			})
			orPanic((&net.Buffers{[]byte("a"), []byte("b")}).WriteTo(accepted))
			orPanic(0, server.CloseWrite())
			if got := string(orPanic(io.ReadAll(dialed))); got != "ab" {
				t.Errorf("read %q", got)
			}
			orPanic(0, dialed.(interface{ SetLinger(int) error }).SetLinger(0))
			dialed.Close()
			if _, err := io.ReadAll(accepted); !errors.Is(err, syscall.ECONNRESET) {
				t.Errorf("read after a reset: %v", err)
			}
			l.Close()
			if c, err := s.Dial(t.Context(), "tcp", l.Addr().String()); c != nil || !errors.Is(err, syscall.ECONNREFUSED) {
				t.Errorf("dial of a closed listener: %v, %v", c, err)
			}
		})
	}
}

func TestHugeLimitKeepsTheDescriptorTableSmall(t *testing.T) {
	if floor := New(1<<30, zerolog.Nop()).floor; floor*8 > 2<<20 {
		t.Errorf("duplicates begin at %d", floor)
	}
}

func TestConcurrentClosesLeakNoDescriptor(t *testing.T) {
	s, l := listen(t, testLimit)
	s.Activate()
	before := descriptors()
	var closing sync.WaitGroup
	for range 100 {
		dialed, accepted := connect(t, s, l)
		for _, c := range []net.Conn{dialed, accepted, dialed, accepted} {
			closing.Go(func() { c.Close() })
		}
		closing.Go(s.Activate)
	}
	closing.Wait()
	if after := descriptors(); after != before || len(s.open) != 1 || s.duplicates != 1 {
		t.Errorf("%d descriptors became %d, with %d sockets and %d duplicates", before, after, len(s.open), s.duplicates)
	}
}

func TestDuplicatesGiveWayToConnections(t *testing.T) {
	s, l := listen(t, testLimit)
	before := descriptors()
	s.Activate()
	pairs := (testLimit-before)/2 - 1
	for range pairs {
		connect(t, s, l)
	}
	if got := descriptors() - before; got != 2*pairs {
		t.Errorf("%d sockets have %d descriptors", 2*pairs, got)
	}
}

func TestDuplicatesGiveWayToFilesAndReturn(t *testing.T) {
	const pairs = 50
	s, l := listen(t, testLimit)
	s.Activate()
	for range pairs {
		connect(t, s, l)
	}
	before := descriptors()
	var files []*os.File
	fill := func() (opened int) {
		for ; ; opened++ {
			file, err := os.Open(os.DevNull)
			if err != nil {
				return opened
			}
			files = append(files, file)
		}
	}
	fill()
	s.OpenFiles() // as limits.Admission does after a failed open
	s.Activate()
	if freed := fill(); freed != 2*pairs+1 {
		t.Errorf("%d descriptors were freed", freed)
	}
	for _, file := range files {
		file.Close()
	}
	if s.Activate(); descriptors() != before {
		t.Errorf("%d descriptors after the shortage, %d before it", descriptors(), before)
	}
}
