package fitness_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

// kaas runs a command line with all brokers as its bootstrap servers.
func (c cluster) kaas(line string) (exitCode int, output string) {
	var stdout, stderr strings.Builder
	words := append(strings.Fields(line), "--bootstrap-server", strings.Join(c.Bootstrap(), ","))
	exitCode = cli.Run(words, cli.Process{Context: c.t.Context(), Dial: c.Client(3), Stdout: &stdout, Stderr: &stderr})
	return exitCode, stdout.String() + stderr.String()
}

// The commands begin while the cluster still lists the broker, and have their default timeout.
func TestCommandsOutlastAFailover(t *testing.T) {
	lines := []string{
		"topics create new-%d", "topics list", "topics describe orders", "groups list", "transactions list", "volumes", "format-level",
		"config set --topic orders retention.ms=360000%d", "groups reset-offsets group-%d -t orders --to 0", "users list",
		"produce -t orders hello", "consume -t orders --from-beginning -n 1",
	}
	for name, fault := range map[string]func(cluster, int) testcluster.Fault{
		"frozen": func(c cluster, node int) testcluster.Fault { return c.Process(node).Freeze },
		"killed": func(c cluster, node int) testcluster.Fault { return c.Crash(node) },
	} {
		for _, isController := range []bool{true, false} {
			play(t, fmt.Sprint(name, ", controller: ", isController), false, testcluster.Options{Seed: 10, Brokers: 3}, func(c cluster) {
				failed := c.Controller()
				if !isController {
					failed = c.except(failed)[0]
				}
				defer c.Inject(fault(c, failed))()
				var commands sync.WaitGroup
				for round := range 2 { // a client picks brokers at random
					for _, line := range lines {
						commands.Go(func() {
							began := time.Now()
							line := strings.ReplaceAll(line, "%d", fmt.Sprint(round))
							if code, output := c.kaas(line); code != 0 {
								c.t.Errorf("kaas %s: exit code %d after %v\n%s", line, code, time.Since(began), output)
							}
						})
					}
				}
				if code, output := c.kaas("status"); code != 1 || !strings.Contains(output, fmt.Sprint("broker ", failed)) {
					c.t.Errorf("kaas status: exit code %d\n%s", code, output)
				}
				commands.Wait()
			})
		}
	}
}
