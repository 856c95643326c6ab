package commandline

import (
	"bufio"
	"errors"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestConsumeLeavesItsGroup(t *testing.T) {
	t.Parallel()
	address := brokertest.Start(t, brokertest.Config("group.initial.rebalance.delay.ms", "0")).Addr()
	for _, name := range []string{"closed-pipe", "hangup"} {
		t.Run(name, func(t *testing.T) {
			if name == "hangup" && signal.Ignored(syscall.SIGHUP) {
				t.Skip("SIGHUP is ignored, as under nohup")
			}
			sh := clitest.NewShell(t, address)
			sh.Expect("produce first -t "+name, 0)
			consume := exec.CommandContext(t.Context(), harness.Binary(t), "consume", "-b", address, "-t", name, "-g", name, "--from-beginning")
			stdout, err := consume.StdoutPipe()
			if err = errors.Join(err, consume.Start()); err != nil {
				t.Fatal(err)
			}
			if line, err := bufio.NewReader(stdout).ReadString('\n'); line != "first\n" {
				t.Fatal(line, err)
			}
			if name == "hangup" {
				consume.Process.Signal(syscall.SIGHUP)
			} else {
				stdout.Close()
			}
			if err := consume.Wait(); err != nil {
				t.Error(err)
			}
			sh.Expect("groups reset-offsets --to earliest "+name, 0, "1 -> 0")
		})
	}
}

func TestConsumeSharesAGroupWithKcat(t *testing.T) {
	t.Parallel()
	kcat, address := harness.Find(t, "kcat"), brokertest.Start(t, brokertest.Config("group.initial.rebalance.delay.ms", "0")).Addr()
	sh := clitest.NewShell(t, address)
	sh.Expect("topics create orders -p 2", 0)
	harness.Launch(t, harness.Command{Program: harness.Binary(t), Arguments: []string{"consume", "-b", address, "-t", "orders", "-g", "g"}}, func(string) {})
	sh.Await("groups describe g", 0, "State: Stable", "Members: 1")
	harness.Launch(t, harness.Command{Program: kcat, Arguments: []string{"-b", address, "-G", "g", "orders"}}, func(string) {})
	sh.Await("groups describe g", 0, "State: Stable", "Members: 2", " kaas ", " rdkafka ")
}
