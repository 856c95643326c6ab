package session_test

import (
	"context"
	"encoding/json"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/session"
)

// There are several attempts each second to find the controller, but not as many lines in the log.
func TestAnOutageIsReportedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		c, stop := serve(t, network, 1, 1)
		b := newBroker(t, network, c)
		var log strings.Builder // only the client's goroutine writes, and ends before it is read
		b.options.Logger = zerolog.New(&log)
		end := start(t, session.NewClient(b.options).Run)
		time.Sleep(time.Second)
		stop()
		time.Sleep(8 * time.Second)
		stop = listen(t, c, nil)
		time.Sleep(time.Second)
		stop()
		time.Sleep(30 * time.Second)
		end()

		const joined, lost, missing = "info: this broker has joined", "info: the session with the controller has ended", "warn: this broker cannot join the controller"
		want := []string{joined, lost, joined, lost, missing}
		got := messages(t, log.String())
		if !slices.EqualFunc(got, want, strings.HasPrefix) {
			t.Errorf("logged:\n%s", strings.Join(got, "\n"))
		}
	})
}

// Brokers on separate machines that have no advertised address each look for the others on
// localhost.
func TestControllerThatGivesALoopbackAddress(t *testing.T) {
	for address, want := range map[string]string{
		"127.0.0.1:9094": "--advertised-listeners", "[::1]:9094": "--advertised-listeners", "localhost:9094": "--advertised-listeners",
		"10.0.0.1:9094": "--peer-listener",
	} {
		synctest.Test(t, func(t *testing.T) {
			network := memnet.New()
			c, stop := serve(t, network, 1, 1)
			stop()
			b := newBroker(t, network, c)
			b.controller.Address = address
			var log strings.Builder
			b.options.Logger = zerolog.New(&log)
			end := start(t, session.NewClient(b.options).Run)
			time.Sleep(15 * time.Second)
			end()
			if got := messages(t, log.String()); len(got) != 1 || !strings.Contains(got[0], want) {
				t.Errorf("with the controller at %s: %q, want advice about %s", address, got, want)
			}
		})
	}
}

// A frozen controller accepts connections and never answers. Its address is right.
func TestFrozenControllerGetsNoAdviceAboutAddresses(t *testing.T) {
	for _, address := range []string{"127.0.0.1:9094", "10.0.0.1:9094"} {
		synctest.Test(t, func(t *testing.T) {
			network := memnet.New()
			c, stop := serve(t, network, 1, 1)
			stop()
			b := newBroker(t, network, c)
			b.controller.Address = address
			b.options.Dial = func(context.Context, string, string) (net.Conn, error) {
				near, far := net.Pipe()
				t.Cleanup(func() { _ = far.Close() })
				return near, nil
			}
			var log strings.Builder
			b.options.Logger = zerolog.New(&log)
			end := start(t, session.NewClient(b.options).Run)
			time.Sleep(20 * time.Second)
			end()
			if got := messages(t, log.String()); len(got) != 1 || !strings.Contains(got[0], "frozen") || strings.Contains(got[0], "--") {
				t.Errorf("with the controller at %s: %q", address, got)
			}
		})
	}
}

// messages are the lines of a log, as "level: message".
func messages(t *testing.T, log string) []string {
	t.Helper()
	var all []string
	for line := range strings.Lines(log) {
		var entry struct{ Level, Message string }
		if err := json.Unmarshal([]byte(line), &entry); err != nil {
			t.Fatal(err)
		}
		all = append(all, entry.Level+": "+entry.Message)
	}
	return all
}
