//go:build unix

package command

import (
	"encoding/json"
	"errors"
	"io"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	launcher "github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
)

// waitTimeout is the time in which everything here happens many times over, on a busy machine.
const waitTimeout = 60 * time.Second

// process is kaas as a process of its own.
type process struct {
	*launcher.Process
	output logFile
	// Address is where clients connect, health that of /healthz; both are set by serving.
	address, health string
}

// launch starts kaas without waiting for anything. It is killed when the test ends.
func launch(t *testing.T, arguments ...string) *process {
	t.Helper()
	binary, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return launchCommand(t, exec.Command(binary, arguments...))
}

func launchCommand(t *testing.T, command *exec.Cmd) *process {
	t.Helper()
	// Variables of the tests would be settings of kaas.
	others := slices.DeleteFunc(command.Environ(), func(entry string) bool { return strings.HasPrefix(entry, "KAAS_") })
	// Of two values the last one counts. The small reserve saves each start the write of 16 MiB.
	command.Env = append([]string{asKaas + "=machine", "KAAS_STORAGE_RESERVE_BYTES=65536"}, others...)
	log := filepath.Join(t.TempDir(), "kaas.log")
	started, err := launcher.Start(command, log)
	if err != nil {
		t.Fatal(err)
	}
	p := &process{Process: started, output: logFile(log)}
	t.Cleanup(func() {
		p.kill(t)
		if t.Failed() {
			t.Logf("output of kaas %s:\n%s", strings.Join(command.Args[1:], " "), p.output)
		}
	})
	return p
}

// start starts kaas on free ports, unless the arguments say otherwise, and waits until it has taken
// its partitions over.
func start(t *testing.T, arguments ...string) *process {
	t.Helper()
	p := serving(t, launch(t, append(freePorts(arguments), arguments...)...))
	testwait.Until(t, waitTimeout, "ready", func() bool { status, _ := p.get(t, "/readyz"); return status == http.StatusOK })
	return p
}

// initialized runs kaas init on a directory, and returns its path.
func initialized(t *testing.T, dir string) string {
	t.Helper()
	launch(t, "init", "--data-dir", dir).exits(t, exitOK, dir+": initialized")
	return dir
}

func freePorts(arguments []string) []string {
	var free []string
	if !strings.Contains(strings.Join(arguments, " "), "--listeners") {
		free = append(free, "--listeners", "PLAINTEXT://127.0.0.1:0")
	}
	return append(free, "--health-addr", "127.0.0.1:0")
}

// serving waits for the line in which kaas tells that it has started.
func serving(t *testing.T, p *process) *process {
	t.Helper()
	line := p.await(t, "kaas started")
	var started struct {
		Listeners map[string]string `json:"listeners"`
		Health    string            `json:"health"`
	}
	if err := json.Unmarshal([]byte(line), &started); err != nil {
		t.Fatalf("%v in %s", err, line)
	}
	p.address, p.health = started.Listeners["PLAINTEXT"], started.Health
	return p
}

// await returns the first line of the output that contains a text.
func (p *process) await(t *testing.T, text string) (line string) {
	t.Helper()
	testwait.Until(t, waitTimeout, text, func() bool {
		_, exited := p.Wait(0)
		for line = range strings.Lines(p.output.String()) {
			if strings.Contains(line, text) && strings.HasSuffix(line, "\n") {
				return true
			}
		}
		if exited {
			t.Fatalf("kaas has ended, and %q is not in its output", text)
		}
		return false
	})
	return line
}

// exits waits for the end and checks the exit code, and that the output mentions all parts.
func (p *process) exits(t *testing.T, code int, parts ...string) {
	t.Helper()
	got, exited := p.Wait(waitTimeout)
	if !exited {
		t.Fatal("kaas does not end")
	}
	if got != code {
		t.Errorf("exit code %d, want %d", got, code)
	}
	mention(t, "output", p.output.String(), append([]string{""}, parts...))
}

func (p *process) signal(t *testing.T, s syscall.Signal) {
	t.Helper()
	if err := p.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		t.Error(err)
	}
}

// kill ends the process as `kill -9` does.
func (p *process) kill(t *testing.T) {
	t.Helper()
	if _, err := p.End(syscall.SIGKILL); err != nil {
		t.Error(err)
	}
}

// stop ends it in good order.
func (p *process) stop(t *testing.T) {
	t.Helper()
	p.signal(t, syscall.SIGTERM)
	p.exits(t, exitOK, "kaas shut down cleanly")
}

// get asks the health server.
func (p *process) get(t *testing.T, path string) (status int, body string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+p.health+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

// lowAddress is a free address below the ports that outgoing connections get: no other socket is
// given it while kaas is down.
func lowAddress(t *testing.T) string {
	t.Helper()
	address, reservation, err := launcher.Reserve(launcher.FirstBrokerPort)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = reservation.Close() })
	return address
}

// logFile is the path of a process's output.
type logFile string

// String is the output so far.
func (l logFile) String() string { return launcher.Tail(string(l), math.MaxInt) }
