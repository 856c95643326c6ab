package cli_test

import (
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestProduceWithoutDescribeConfigs(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t)
	b.CreateTopic("small", 1, map[string]string{"max.message.bytes": "20000"})
	b.Intercept(int16(kmsg.DescribeConfigs), -1, brokertest.Fail(kerr.TopicAuthorizationFailed.Code))
	sh := clitest.NewShell(t, b.Addr())
	sh.Stdin = strings.Repeat(strings.Repeat("x", 100)+"\n", 1000)
	sh.Expect("produce -t small", 0, "1000 records written")
	b.Intercept(int16(kmsg.Produce), -1, brokertest.Fail(kerr.KafkaStorageError.Code))
	sh.Await("produce -t small a --timeout 1s", 1, "KAFKA_STORAGE_ERROR: a volume is full or offline, or the partition is damaged")
}

func TestProduceWarnsOfAnotherEncoding(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Stdin = "tea\ncaf\xe9\nna\xefve\n"
	sh.Expect("produce -t drinks", 0, "line 2 is not UTF-8", "!line 3", "3 records written")
}

type closedPipe struct{}

func (closedPipe) Write([]byte) (int, error) { return 0, syscall.EPIPE }

// tests/commandline runs the program with a real pipe.
func TestConsumeIntoAClosedPipeCommitsNothingUnprinted(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("produce -t orders a b", 0)
	var stderr strings.Builder
	process := cli.Process{Environ: sh.Environ, Stdout: closedPipe{}, Stderr: &stderr}
	if code := cli.Run(strings.Fields("consume -t orders -g g --from-beginning"), process); code != 0 {
		t.Errorf("exit code %d: %s", code, &stderr)
	}
	sh.Expect("groups describe g", 0, "Members: 0", "Lag: 2")
}

func TestConfigOfKeysThatAreListedOnlyByName(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create orders", 0)
	sh.Expect("config describe -t orders compression.zstd.level retention.ms", 0, "compression.zstd.level default 3 retention.ms default")
	sh.Expect("config describe compression.zstd.level", 0, "compression.zstd.level default 3")
	sh.Expect("config unset -t orders compression.zstd.level", 0, "unchanged")
	sh.Expect("config unset compression.zstd.level", 0, "unchanged")
	sh.Expect("config set -t orders compression.zstd.level=5", 0, "3 -> 5")
}
