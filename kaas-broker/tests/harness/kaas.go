package harness

import (
	"context"
	"fmt"
	"math"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
)

// kaas is the broker of this repository as a process.
type kaas struct {
	binary  string
	address string
	health  string // address of the health port, another one at each start
	options Options
	logFile string
	*launch.Process
}

// Binary is bin/kaas, built anew once in a test run when the sources have changed. KAAS_BIN names
// another one.
func Binary(t testing.TB) string {
	t.Helper()
	if binary := os.Getenv("KAAS_BIN"); binary != "" {
		return binary
	}
	binary, err := build(Root(t))
	if err != nil {
		t.Fatal(err)
	}
	return binary
}

// programDir is the module of the program.
const programDir = "kaas-broker/cmd/kaas"

// build makes bin/kaas. Only the first caller in a test run does: the go command would find out by
// itself that nothing has changed, but a source that is edited meanwhile must not make half of the
// tests run against something else.
var build = func() func(root string) (string, error) {
	var once sync.Once
	var binary string
	var err error
	return func(root string) (string, error) {
		once.Do(func() {
			binary = filepath.Join(root, "bin", "kaas")
			command := exec.CommandContext(context.Background(), "go", "build", "-ldflags=-w", "-o", binary, "./"+programDir)
			command.Dir = root
			command.Env = append(os.Environ(), "GOWORK=auto")
			text, failure := command.CombinedOutput()
			if failure != nil {
				err = fmt.Errorf("build kaas: %w\n%s", failure, text)
			}
		})
		return binary, err
	}
}()

func newKaas(t testing.TB, address string, options Options) *kaas {
	t.Helper()
	if options.Binary == "" {
		options.Binary = Binary(t)
	}
	if slices.Contains(options.Flags, "--node-id") {
		Init(t, options.Dir)
	}
	return &kaas{binary: options.Binary, address: address, options: options, logFile: filepath.Join(t.TempDir(), "kaas.log")}
}

// Init does what kaas init does, so that brokers with a node id create a cluster in a local directory.
func Init(t testing.TB, dir string) {
	t.Helper()
	c, err := config.Load(config.Input{Args: []string{"--data-dir", dir}})
	if err == nil {
		_, err = stores.Init(stores.Options{Config: c})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (k *kaas) start(t testing.TB) {
	t.Helper()
	listeners := append([]string{"PLAINTEXT://" + k.address}, k.options.Listeners...)
	flags := []string{"--listeners", strings.Join(listeners, ",")}
	if k.options.Mode == Single {
		flags = append(flags, "--data-dir", k.options.Dir)
	}
	k.health = FreeAddress(t)
	process, err := launch.Kaas{
		Binary: k.binary, Flags: append(flags, k.options.Flags...),
		Settings: append([]string{"kaas.debug.pprof=true"}, k.options.settings()...), // to count goroutines
		Env:      append([]string{"KAAS_HEALTH_ADDR=" + k.health}, k.options.Env...),
	}.Start(k.logFile)
	k.await(t, process, err, 20*time.Millisecond, func() error {
		for _, address := range []string{k.health, k.address} {
			connection, err := (&net.Dialer{Timeout: time.Second}).Dial("tcp", address)
			if err != nil {
				return err
			}
			_ = connection.Close()
		}
		return nil
	})
}

// await takes the result of a start, and waits until the probe succeeds.
func (k *kaas) await(t testing.TB, process *launch.Process, err error, interval time.Duration, probe func() error) {
	t.Helper()
	if err == nil {
		k.Process = process
		ctx, cancel := context.WithTimeout(context.Background(), ScaleTimeout(time.Minute))
		defer cancel()
		if err = process.Await(ctx, interval, probe); err != nil {
			_, _ = process.End(syscall.SIGKILL)
		}
	}
	if err != nil {
		t.Fatalf("start kaas on %s: %v", k.address, err)
	}
}

func (k *kaas) end(t testing.TB, signal syscall.Signal) {
	t.Helper()
	if status, err := k.End(signal); err != nil {
		t.Error(err)
	} else if signal == syscall.SIGTERM && status != 0 {
		t.Errorf("kaas exited with status %d after SIGTERM", status)
	}
}

func (k *kaas) log() string { return launch.Tail(k.logFile, math.MaxInt) }
