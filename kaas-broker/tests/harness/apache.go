package harness

import (
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

// apache is an Apache Kafka with one node, run by the scripts in rigs/kafka.
type apache struct {
	config launch.Apache
	*launch.Process
}

func newApache(t testing.TB, address string, options Options) *apache {
	t.Helper()
	if len(options.Flags) > 0 || len(options.Env) > 0 || len(options.Listeners) > 0 {
		t.Skip("gives flags of kaas, which Apache Kafka does not have")
	}
	env := []string{"KAFKA_HEAP=512m"}
	// The optimizing compiler only costs CPU time in a short test. A benchmark needs it.
	if _, isTest := t.(*testing.T); isTest && !testtier.Soaking() {
		env = append(env, "KAFKA_JVM_OPTS=-XX:TieredStopAtLevel=1 "+os.Getenv("KAFKA_JVM_OPTS"))
	}
	if options.KafkaVersion != "" {
		env = append(env, "KAFKA_VERSION="+options.KafkaVersion)
	}
	return &apache{config: launch.Apache{
		Script: RigFile(t, "kafka/start.sh"), Dir: options.Dir, Address: address, Env: env,
		Settings: append([]string{"log.flush.interval.messages=1"}, options.settings()...),
	}}
}

func (a *apache) start(t testing.TB) {
	t.Helper()
	process, err := a.config.Start()
	if err != nil {
		t.Fatal(err)
	}
	a.Process = process
	if err := a.AwaitScript(); err != nil {
		a.end(t, syscall.SIGKILL)
		t.Fatal(err)
	}
}

func (a *apache) end(t testing.TB, signal syscall.Signal) {
	t.Helper()
	if _, err := a.End(signal); err != nil {
		t.Fatal(err)
	}
}

func (a *apache) log() string {
	return launch.Tail(filepath.Join(a.config.Dir, "server.log"), math.MaxInt)
}

// ShellTools is the folder with the shell tools of an Apache Kafka version, fetched once. The test
// is skipped when it cannot be.
func ShellTools(t testing.TB, version string) string {
	t.Helper()
	fetch := exec.CommandContext(t.Context(), RigFile(t, "kafka/fetch.sh"))
	fetch.Env = append(os.Environ(), "KAFKA_VERSION="+version)
	fetch.Stderr = os.Stderr
	home, err := fetch.Output()
	if err != nil {
		Missing(t, "fetch the shell tools of Apache Kafka "+version+": "+err.Error())
	}
	return filepath.Join(strings.TrimSpace(string(home)), "bin")
}
