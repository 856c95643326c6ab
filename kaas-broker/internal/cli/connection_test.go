package cli_test

import (
	"context"
	"fmt"
	"math"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	protocol "github.com/kaas-rs/kaas/kaas-protocol"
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

func editResponses(edit func(kmsg.Response)) func(protocol.API) protocol.API {
	return func(api protocol.API) protocol.API {
		start := api.Start
		api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			finish := start(ctx, r)
			return func(ctx context.Context) (protocol.Reply, error) {
				reply, err := finish(ctx)
				edit(reply.Message)
				return reply, err
			}
		}
		return api
	}
}

// A broker that has started lists no broker until the active controller has unfenced it.
func TestCommandsWaitForALiveBroker(t *testing.T) {
	t.Parallel()
	var hidden atomic.Int64 // Metadata responses
	var electing atomic.Bool
	hide := editResponses(func(response kmsg.Response) {
		if metadata, is := response.(*kmsg.MetadataResponse); is && hidden.Add(-1) >= 0 {
			metadata.Brokers = nil
		} else if is && len(metadata.Topics) > 0 && electing.Swap(false) {
			metadata.Topics[0].Partitions[0].Leader = -1
		}
	})
	b, _ := serveWith(t, broker.Options{WrapAPI: hide}, config.Input{})
	sh := clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	sh.Expect("produce -t orders a", 0)
	sh.Await("groups reset-offsets billing -t orders --to 1", 0)
	for line, want := range map[string]string{"groups list": "billing", "volumes": "default", "config describe num.partitions": "default 1"} {
		hidden.Store(3)
		sh.Expect(line+" --timeout 2m", 0, want, "!warning")
	}
	electing.Store(true)
	sh.Expect("topics describe orders -o json", 0, `"leader": 0`)
	hidden.Store(math.MaxInt64)
	sh.Await("volumes --timeout 1s", 1, "lists no live broker", "no live broker reports a volume")
	sh.Await("status --timeout 1s", 1, "lists no live broker", "Problem:")
}

func TestCommandsWaitForAFailover(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	cluster := brokertest.StartCluster(t, 3)
	controller := cluster.Controller()
	sh := clitest.NewShell(t, cluster.Broker(controller.ID()%3+1).Addr())
	sh.Expect("topics create orders -p 6", 0)
	var groups []string
	for i := range 8 {
		groups = append(groups, fmt.Sprint("group", i))
		sh.Await("groups reset-offsets -t orders --to 0 "+groups[i], 0)
	}
	controller.Kill()
	var commands sync.WaitGroup
	for line, want := range map[string][]string{
		"groups list": groups, "format-level": nil, "topics list --deleted": nil, "topics create new": {"created"}, "transactions list": nil,
	} {
		commands.Go(func() {
			if result := sh.Run(line + " --timeout 2m"); !result.Matches(0, want) {
				t.Errorf("%s: %+v", line, result)
			}
		})
	}
	commands.Wait()
}

// The survivors learn of a fencing one after the other, and the client may ask any of them.
func TestFailoverLastsWhileAnyBrokerListsTheStoppedOne(t *testing.T) {
	t.Parallel()
	var lists [2]atomic.Pointer[[]kmsg.MetadataResponseBroker]
	var all []kmsg.MetadataResponseBroker
	for id := range lists {
		b, _ := serveWith(t, broker.Options{WrapAPI: editResponses(func(response kmsg.Response) {
			if metadata, is := response.(*kmsg.MetadataResponse); is {
				metadata.Brokers = *lists[id].Load()
			}
		})}, config.Input{})
		all = append(all, kmsg.MetadataResponseBroker{NodeID: int32(id), Host: "127.0.0.1", Port: int32(b.Addr("PLAINTEXT").(*net.TCPAddr).Port)})
	}
	all = append(all, kmsg.MetadataResponseBroker{NodeID: 2, Host: "127.0.0.1", Port: 1})
	lists[0].Store(new(all[:2]))
	lists[1].Store(&all)
	allRun := func() bool {
		// ApiVersions 5 would reveal that these are two single brokers.
		versions := kversion.Stable()
		versions.SetMaxKeyVersion(kmsg.ApiVersions.Int16(), 4)
		client, err := kgo.NewClient(kgo.SeedBrokers(fmt.Sprint("127.0.0.1:", all[0].Port)), kgo.MaxVersions(versions))
		must.Succeed(t, err)
		defer client.Close()
		return route.AllRun(t.Context(), client)
	}
	if allRun() {
		t.Error("the failover has ended, although broker 1 lists broker 2")
	}
	lists[1].Store(new(all[:2]))
	for !allRun() { // on a busy machine, a probe can time out
		t.Log("the failover has not ended")
	}
}

func TestConsoleSkipsAFrozenBootstrapServer(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	frozen, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0") // it accepts nothing
	must.Succeed(t, err)
	defer frozen.Close()
	sh := clitest.NewShell(t, frozen.Addr().String()+","+brokertest.Start(t).Addr())
	// The timeout is below that of one request to the frozen server.
	sh.Await("produce -t orders hello --timeout 4s", 0, "1 record written")
	sh.Await("consume -t orders --until-end --timeout 4s", 0, "hello")
}

func TestListsWaitForABrokerThatStopsDuringTheCommand(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	cluster := brokertest.StartCluster(t, 3)
	controller := cluster.Controller()
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Broker(controller.ID()%3 + 1).Addr()))
	must.Succeed(t, err)
	defer client.Close()
	controller.Kill()
	_, err = admin.New(client, time.Minute).ListGroups(t.Context())
	must.Succeed(t, err)
}

func TestListsFailWhileACoordinatorPartitionIsOffline(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 2)
	s.Await("topics create events", 0)
	s.Await("groups reset-offsets billing -t events --to 0", 0)
	s.Await("groups list", 0)
	s.stop()
	s.remove(s.files("__cluster/__coordinator/1/manifest.*"))
	s.start()
	for list, rest := range map[string]string{"groups list": "billing", "groups list --output json": `"billing"`, "transactions list": "TRANSACTIONAL-ID"} {
		s.Await(list+" --timeout 1s", 1, rest, "the list is incomplete: no broker serves coordinator partition 1;")
	}
	s.Await("repair-partition __coordinator 1", 0, "repaired")
	s.Expect("groups list", 0)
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
	sh.Stdin = "{apiVersion: kaas.rs/v1alpha1, kind: KafkaTopic, metadata: {name: orders}, spec: {partitions: 1}}"
	for _, line := range []string{
		"groups list", "topics create orders --timeout 300ms", "users add ada --timeout 300ms", "volumes --timeout 300ms",
		"apply -f - --timeout 300ms", "status --timeout 2s",
	} {
		sh.Await(line, 1, "does not answer at 127.0.0.1:1", "--advertised-listeners")
	}
}

func TestRecordCommandsNameTheCause(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("consume -t missing -e", 1, "there is no topic missing", "!gave up")
	sh.Expect("topics create people --config cleanup.policy=compact", 0)
	sh.Expect("produce -t people ada", 1, "it has no key")
}

func TestRefusalsNameTheMissingACL(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t, brokertest.Config("authorizer.class.name", config.StandardAuthorizer),
		brokertest.Config("allow.everyone.if.no.acl.found", "true"))
	sh := clitest.NewShell(t, b.Addr())
	sh.Expect("produce -t orders one", 0)
	sh.Expect("acls create User:ANONYMOUS --allow 'read topic orders' --allow 'describe group billing' --allow 'describe cluster'", 0)
	sh.Await("topics delete-records orders -p 0 --before end --dry-run", 1, "do not allow Delete on the topic")
	sh.Await("consume -t orders -g billing -e", 1, "may not read as group billing")
	sh.Await("brokers unregister 7", 1, "do not allow Alter on the cluster")
}
