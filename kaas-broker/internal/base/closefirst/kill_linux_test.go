package closefirst

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"
)

const parentVariable = "KAAS_TEST_PARENT_ADDRESS"

// A plain connection that is opened last stands for a file. Epoll reports hang-ups in their order.
func TestKilledProcessClosesSocketsBeforeLaterFiles(t *testing.T) {
	if address := os.Getenv(parentVariable); address != "" {
		runVictim(t, address)
		return
	}
	// Hang-ups that different processors deliver could overtake each other. The child inherits the
	// affinity of this thread, which ends with the test.
	runtime.LockOSThread()
	var cpus unix.CPUSet
	orPanic(0, unix.SchedGetaffinity(0, &cpus))
	for cpu := 0; cpus.Count() > 1; cpu++ {
		cpus.Clear(cpu)
	}
	orPanic(0, unix.SchedSetaffinity(0, &cpus))

	l := orPanic(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), parentVariable+"="+l.Addr().String())
	output := orPanic(child.StdoutPipe())
	orPanic(0, child.Start())
	var address string
	orPanic(fmt.Fscanln(output, &address))
	names := []string{"dialed", "accepted", "file", "listener"}
	conns := []net.Conn{orPanic(l.Accept()), orPanic(net.Dial("tcp", address)), orPanic(l.Accept()), orPanic(net.Dial("tcp", address))}
	poll := orPanic(unix.EpollCreate1(unix.EPOLL_CLOEXEC))
	defer unix.Close(poll)
	for i, c := range conns {
		defer c.Close()
		orPanic(c.(syscall.Conn).SyscallConn()).Control(func(descriptor uintptr) {
			event := unix.EpollEvent{Events: unix.EPOLLRDHUP | unix.EPOLLONESHOT, Fd: int32(i)}
			orPanic(0, unix.EpollCtl(poll, unix.EPOLL_CTL_ADD, int(descriptor), &event))
		})
	}
	child.Process.Kill()
	child.Wait()

	var order []string
	for events := make([]unix.EpollEvent, 1); len(order) < len(names); {
		if n, err := unix.EpollWait(poll, events, 60_000); n == 1 {
			order = append(order, names[events[0].Fd])
		} else if !errors.Is(err, unix.EINTR) {
			t.Fatalf("only %v have closed: %v", order, err)
		}
	}
	if order[len(order)-1] != "file" {
		t.Errorf("the order of closing is %v", order)
	}
}

// runVictim accepts one connection. The next waits in the backlog, and is reset with the listener.
func runVictim(t *testing.T, parent string) {
	s := New(testLimit, zerolog.Nop())
	l := orPanic(s.Listen(t.Context(), "127.0.0.1:0"))
	defer l.Close()
	s.Activate()
	defer orPanic(s.Dial(t.Context(), "tcp", parent)).Close()
	fmt.Println(l.Addr())
	defer orPanic(l.Accept()).Close()
	io.ReadAll(orPanic(net.Dial("tcp", parent)))
}
