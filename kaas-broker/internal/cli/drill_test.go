//go:build unix

package cli_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/drill"
)

const drillTestTimeout = 2 * time.Minute

func TestDrillUsage(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, nowhere(t))
	sh.Expect("drill --forever --fault true", 2, "takes no --fault")
	sh.Expect("drill --metrics-addr 127.0.0.1:0", 2, "needs --forever")
	sh.Expect("drill --forever --metrics-addr nonsense", 2, "want HOST:PORT")
	sh.Expect("drill --fault ' '", 2, "want a shell command")
	sh.Expect("drill --recovery-timeout 0", 2, "above 0")
	sh.Expect("drill --timeout 100ms -o json", 3, `"verdict": "inconclusive"`)
}

// The user has the ACLs of the manual. The bystanders look like another drill's topic and group.
func TestDrillDrains(t *testing.T) {
	t.Parallel()
	const bystander = drill.Prefix + "other-0"
	cluster := brokertest.StartCluster(t, 2, brokertest.Authorization())
	cluster.CreateTopic(bystander, 1, nil)
	cluster.CreateUser("drill", "secret")
	sh := clitest.NewShell(t, cluster.Bootstrap()[0])
	sh.Environ = append(sh.Environ, "KAAS_CLIENT_SECURITY_PROTOCOL=SASL_PLAINTEXT", "KAAS_CLIENT_SASL_MECHANISM=PLAIN",
		"KAAS_CLIENT_SASL_USERNAME=drill", "KAAS_CLIENT_SASL_PASSWORD=secret")
	sh.Expect("drill", 3, "TOPIC_AUTHORIZATION_FAILED", "No verdict")

	cluster.Allow("drill", brokertest.Topic(drill.Prefix).Prefixed(), brokertest.Create, brokertest.Read, brokertest.Write, brokertest.Delete)
	cluster.Allow("drill", brokertest.Group(drill.Prefix).Prefixed(), brokertest.Read, brokertest.Delete)
	cluster.Allow("drill", brokertest.TransactionalID(drill.Prefix).Prefixed(), brokertest.Write)
	cluster.Allow("drill", brokertest.ClusterResource(), brokertest.Alter, brokertest.DescribeConfigs)
	sh.Expect("groups reset-offsets "+bystander+" --to earliest --topic "+bystander, 0)
	sh.Expect("drill --dry-run", 0, "drain 1 127.0.0.1", "drain 2 127.0.0.1", "dry run")
	sh.Expect("drill", 0, "FAULT BROKER MOVED ACKNOWLEDGED LOST REPEATED TORN PAUSE", "drain 1 2", "drain 2 2", "Passed", "!warning")
	sh.Await("brokers", 0, "!drained")
	for _, kind := range []string{"topics", "groups"} {
		testwait.Eventually(t, drillTestTimeout, func() error {
			if listed := sh.Run(kind).Stdout; strings.Count(listed, drill.Prefix) != 1 || !strings.Contains(listed, bystander) {
				return fmt.Errorf("the %s are:\n%s", kind, listed)
			}
			return nil
		})
	}
}

func TestDrillWithoutAVerdict(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ flags, want string }{
		"moves nothing": {"--timeout 10s --fault true", "no partition has moved"},
		"fails":         {`--fault 'printf "\033%s at %s" $BROKER $BROKER_HOST; exit 7'`, `exit status 7: \x1b1 at 127.0.0.1`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sh := clitest.NewShell(t, brokertest.StartCluster(t, 1).Bootstrap()[0])
			sh.Expect("drill "+test.flags, 3, test.want, "No verdict")
			sh.Await("topics", 0, "!"+drill.Prefix)
		})
	}
}

func TestInterruptedDrillCompletesTheFaultAndCleansUp(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.StartCluster(t, 1).Bootstrap()[0])
	dir := t.TempDir()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var stdout, stderr strings.Builder
	code := make(chan int)
	go func() {
		const fault = `cd "$DIR"; touch frozen; while [ -e frozen ]; do sleep 0.1; done; touch thawed`
		code <- cli.Run([]string{"drill", "-o", "json", "--fault", fault}, cli.Process{
			Environ: append(sh.Environ, "DIR="+dir, "PATH="+os.Getenv("PATH")), Stdout: &stdout, Stderr: &stderr, Context: ctx,
		})
	}()
	testwait.Eventually(t, drillTestTimeout, func() error {
		_, err := os.Stat(filepath.Join(dir, "frozen"))
		return err
	})
	interrupt()
	sh.Expect("groups", 0, drill.Prefix)
	if err := os.Remove(filepath.Join(dir, "frozen")); err != nil {
		t.Fatal(err)
	}
	var report drill.Report
	if got := <-code; got != 3 || json.Unmarshal([]byte(stdout.String()), &report) != nil || report.Error != "interrupted" {
		t.Errorf("exit code %d:\n%s%s", got, &stdout, &stderr)
	}
	if _, err := os.Stat(filepath.Join(dir, "thawed")); err != nil {
		t.Errorf("the fault was cut short: %v", err)
	}
	sh.Await("topics", 0, "!"+drill.Prefix)
	sh.Await("groups", 0, "!"+drill.Prefix)
}
