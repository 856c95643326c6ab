package commandline

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestApacheKafka(t *testing.T) {
	if !harness.Apache() {
		testtier.Soak(t)
	}
	address := harness.StartApache(t, harness.Options{Overrides: clitest.BrokerSettings()}).Bootstrap()
	clitest.RunScenarios(t, address)
	clitest.NewShell(t, address).Expect("topics restore orders", 1, "a feature of kaas")
}

func TestConsumerGroupOfApacheKafka4(t *testing.T) {
	if !harness.Apache() {
		testtier.Soak(t)
	}
	t.Setenv("KAFKA_VERSION", "4.3.1")
	clitest.RunConsumerGroup(t, harness.StartApache(t, harness.Options{}).Bootstrap())
}

func TestStatusOfAClusterThatLosesABroker(t *testing.T) {
	harness.NeedKaas(t)
	testtier.Soak(t)
	cluster := harness.StartCluster(t, 3, harness.Options{})
	follower := cluster.Follower(t)
	sh := clitest.NewShell(t, cluster.Bootstrap())
	sh.Expect("topics create orders -p 3", 0)
	sh.Await("status", 0, "default 3 ", "No problems.")
	sh.Await("topics list --deleted -b "+follower.Bootstrap(), 0, "TIME-LEFT")
	follower.Kill(t)
	sh.Await("status", 1, " fenced ", "Problem: broker")
	follower.Resume(t)
	sh.Await("status", 0, "No problems.")
}

// Each probe of a frozen broker occupies the client's connection to it for 10 s. No record may wait
// behind those. The client picks brokers at random, so there are many producers.
func TestProduceDuringTheFailoverOfAFrozenController(t *testing.T) {
	harness.NeedKaas(t)
	testtier.Soak(t)
	cluster := harness.StartCluster(t, 3, harness.Options{})
	controller, sh := cluster.Controller(t), clitest.NewShell(t, cluster.Follower(t).Bootstrap())
	sh.Expect("topics create orders -p 6", 0)
	sh.Await("status", 0, "No problems.")
	controller.Freeze(t)
	defer controller.Thaw(t)
	var producers sync.WaitGroup
	for range 20 {
		producers.Go(func() {
			if result := sh.Run("produce -t orders hello --timeout 14s"); !result.Matches(0, nil) {
				t.Errorf("%+v", result)
			}
		})
	}
	producers.Wait()
}

// step matches a command of a console block, and the lines that it prints.
var step = regexp.MustCompile("(?m)^\\$ kaas (.*)\n((?:[^$`\n].*\n|\n)*)")

func TestManualPage(t *testing.T) {
	for _, name := range []string{"command-line.md", "export.md", "offsets.md", "topics.md"} {
		t.Run(name, func(t *testing.T) { runManualPage(t, name) })
	}
}

func runManualPage(t *testing.T, name string) {
	page, err := os.ReadFile(filepath.Join(harness.Root(t), "docs", "operate", name))
	if err != nil {
		t.Fatal(err)
	}
	steps := step.FindAllStringSubmatch(strings.ReplaceAll(string(page), "\n    ", "\n"), -1) // also blocks in lists
	if len(steps) == 0 {
		t.Fatal("the page has no commands")
	}
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	for _, s := range steps {
		var texts []string
		for part := range strings.SplitSeq(s[2], "…") {
			texts = append(texts, strings.Join(strings.Fields(part), " "))
		}
		if s[1] == "status" {
			sh.Await(s[1], 0, texts...)
		} else {
			sh.Expect(s[1], 0, texts...)
		}
	}
}
