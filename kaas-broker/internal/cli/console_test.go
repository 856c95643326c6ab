package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestFullVolumeIsNamed(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b, _ := serve(t, nil, config.Input{Args: []string{
		"--data-dir", dir, "--override", "kaas.storage.reserve.bytes=0", "--override", "kaas.storage.min.free.bytes=9000000000000000000",
	}})
	sh, full := clitest.NewShell(t, b.Addr("PLAINTEXT").String()), "volume default ("+dir+") is full"
	sh.Await("status", 1, "Problem: "+full, "!No problems", "!Warning")
	sh.Await("produce -t orders a --timeout 1s", 1, "waiting: KAFKA_STORAGE_ERROR: "+full,
		"acknowledge nothing for 1s: KAFKA_STORAGE_ERROR: "+full, "0 records written")
}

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

func TestOfflineDamagedPartitionIsNamed(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start := func() (*clitest.Shell, func()) {
		b, stop := serve(t, nil, config.Input{Args: []string{"--data-dir", dir, "--override", "kaas.storage.reserve.bytes=0"}})
		return clitest.NewShell(t, b.Addr("PLAINTEXT").String()), stop
	}
	sh, stop := start()
	sh.Expect("topics create orders -p 2", 0)
	sh.Expect("produce -t orders -p 0 a", 0)
	stop()
	segments, _ := filepath.Glob(filepath.Join(dir, "orders", "*", "0", "*.log"))
	if err := os.Truncate(segments[0], 30); err != nil {
		t.Fatal(err)
	}
	sh, _ = start()
	want := []string{"partition orders-0 is damaged and offline", filepath.Base(segments[0]), "kaas repair-partition --dry-run orders 0"}
	sh.Await("status", 1, want...)
	sh.Await("produce -t orders b --timeout 300ms", 1, want...)
	sh.Await("topics describe orders", 1, append(want, "!election")...)
	sh.Expect("produce -t orders -p 1 b", 0)
	sh.Expect("consume -t orders -p 1 --last 1 -e", 0, "b 1 record read")
}

func TestConsumeNamesDamage(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t)
	sh := clitest.NewShell(t, b.Addr())
	sh.Expect("produce -t orders a", 0)
	offline := b.Intercept(int16(kmsg.Fetch), -1, brokertest.Fail(kerr.KafkaStorageError.Code))
	sh.Await("consume -t orders --from-beginning --timeout-ms 300", 0, "waiting: partition 0: KAFKA_STORAGE_ERROR")
	offline.Stop()
	b.Intercept(int16(kmsg.Fetch), -1, brokertest.Fail(kerr.CorruptMessage.Code))
	sh.Expect("consume -t orders --from-beginning --timeout-ms 10000", 1, "read partition 0 of topic orders: a batch is damaged (CORRUPT_MESSAGE")
}
