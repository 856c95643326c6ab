package cli_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

// starter is a standard error that starts a broker when a command says that it waits for one.
type starter struct {
	broker  *brokertest.Broker
	notices []string
}

func (s *starter) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "for a broker to start") {
		s.notices = append(s.notices, string(line))
		s.broker.Start()
	}
	return len(line), nil
}

func TestCommandsWaitForAStartingBroker(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	b := brokertest.Start(t)
	sh := clitest.NewShell(t, b.Addr())
	for _, line := range []string{"topics create orders", "volumes"} {
		b.Stop()
		var stdout strings.Builder
		stderr, words := &starter{broker: b}, strings.Fields(line+" --timeout 2m")
		code := cli.Run(words, cli.Process{Environ: sh.Environ, Stdout: &stdout, Stderr: stderr})
		want := fmt.Sprintf("kaas %s: waiting up to 2m0s for a broker to start at %s\n", words[0], b.Addr())
		if code != 0 || strings.Join(stderr.notices, "") != want {
			t.Fatalf("%s: exit code %d, notices %q\n%s", line, code, stderr.notices, &stdout)
		}
	}
	b.Stop()
	sh.Await("status --timeout 200ms", 1, "cannot ask the Kafka at", "refused")
	sh.Expect("__complete topics describe ''", 0, "!waiting")
}

// The metadata still lists a killed broker until the controller has fenced it.
func TestKilledBrokerIsNotAWrongAddress(t *testing.T) {
	t.Parallel()
	cluster := brokertest.StartCluster(t, 2)
	survivor := cluster.Controller()
	victim := cluster.Broker(3 - survivor.ID())
	client := producer(t, survivor)
	listed, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	victim.Kill()
	topic := &kmsg.MetadataResponseTopic{Topic: new("t"), Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: victim.ID()}}}
	cause := admin.New(client, time.Minute).Unavailable(t.Context(), listed.Brokers, topic)[0]
	if want := fmt.Sprintf("broker %d does not answer at %s", victim.ID(), victim.Addr()); !strings.Contains(fmt.Sprint(cause), want) {
		t.Errorf("got %v, want %s", cause, want)
	}
}

func TestWrongAdvertisedAddressIsNamed(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t, brokertest.Config("advertised.listeners", "PLAINTEXT://127.0.0.1:1"))
	sh := clitest.NewShell(t, b.Addr())
	for _, line := range []string{"groups list", "topics create orders --timeout 300ms"} {
		sh.Await(line, 1, "sends its clients to 127.0.0.1:1", "--advertised-listeners")
	}
}
