package commandline

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/streamsmember"
)

var withoutStreamsDelays = harness.Options{KafkaVersion: harness.Java44, Overrides: map[string]string{
	"group.streams.initial.rebalance.delay.ms": "0", "group.streams.assignment.interval.ms": "0",
}}

// fares is a streams group that reads rides, with two partitions, and tips, with one.
type fares struct {
	*clitest.Shell
	t       *testing.T
	send    streamsmember.Send
	members streamsmember.Members
}

// newFares does not create tips.
func newFares(t *testing.T, address string) *fares {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	f := &fares{Shell: clitest.NewShell(t, address), t: t, send: streamsmember.Via(t.Context(), client, "fares")}
	f.Expect("topics create rides -p 2", 0)
	for i, partition := range []int32{0, 0, 0, 1} {
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "rides", Partition: partition, Value: []byte{byte(i)}}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	f.Expect("groups reset-offsets fares -t rides:0 --to 1", 0, "fares: created")
	f.Expect("config set --group fares streams.num.standby.replicas=1", 0)
	f.add("ada")
	f.await(0, 0)
	return f
}

func (f *fares) add(id string) {
	topology := streamsmember.Stateful("rides", "fares-changelog")
	topology.Subtopologies[0].SourceTopics = []string{"rides", "tips"}
	f.members = append(f.members, &streamsmember.Member{Group: "fares", ID: id, Process: "pod-" + id, Topology: topology})
}

func (f *fares) await(active, standby int) {
	f.t.Helper()
	harness.Eventually(f.t, time.Minute, func() error {
		settled, err := f.members.Heartbeat(f.send)
		if errors.Is(err, streamsmember.ErrTaskHeldTwice) {
			f.t.Fatal(err)
		}
		if a, s := f.members.Tasks(); !settled || a != active || s != standby {
			return cmp.Or(err, fmt.Errorf("want %d tasks and %d standbys: %v", active, standby, f.members))
		}
		return nil
	})
}

func (f *fares) leave() {
	f.t.Helper()
	for _, m := range f.members {
		if err := m.Leave(f.send); err != nil {
			f.t.Fatal(err)
		}
	}
}

func TestStreamsGroup(t *testing.T) {
	testStreamsGroup(t, harness.Start(t, withoutStreamsDelays).Bootstrap())
}

func TestStreamsGroupOfApacheKafka(t *testing.T) {
	testtier.Nightly(t)
	testStreamsGroup(t, harness.StartApache(t, withoutStreamsDelays).Bootstrap())
}

func testStreamsGroup(t *testing.T, address string) {
	f := newFares(t, address)
	f.Await("groups describe fares", 0, "State: NotReady", "Group type: streams", "Not ready: source topics are missing: tips")
	f.Expect("topics create tips -p 1", 0)
	f.Await("groups describe fares", 0, "Not ready: internal topics are missing: fares-changelog; the status page")
	f.await(2, 0)
	f.Await("groups list", 0, "fares Stable streams 0 3")
	f.Await("groups describe fares", 0, "Lag: 3", "Processes: 1", "!Not ready", "Assignor: sticky", "rides 0 1 3 2 kgo", "rides 1 - 1 1 kgo", "tips 0 - 0 0 kgo",
		"!tips 1", "0 2 rides,tips fares-changelog", fmt.Sprintf("ada - pod-ada %d 3 0:0-1 - 0:0-1 -", f.members[0].Epoch))
	f.Expect("groups describe fares -t tips", 0, "Lag: 0", "!rides 0")
	f.Expect("groups reset-offsets fares --to latest", 1, "the group is Stable (members: 1)")
	f.Expect("groups delete fares", 1, "NON_EMPTY_GROUP")

	f.add("bob")
	f.await(2, 2)
	f.Await("groups describe fares -o json", 0, `"state": "Stable"`, `"processes": 2`, `"process": "pod-bob"`,
		`"assignment": { "rides": [ 0 ], "tips": [ 0 ] }`, `"activeTasks": { "0": [ 0 ] }, "standbyTasks": { "0": [ 1 ] }`)
	f.Expect("topics alter rides -p 3", 0)
	f.await(0, 0)
	f.Await("groups describe fares", 0, "need equal partition counts: rides=3, tips=1, fares-changelog=2")

	f.leave()
	f.Await("groups describe fares", 0, "State: Empty", "Group type: streams", "rides 0 1 3 2 - - -", "!Not ready", "!TARGET")
	f.Expect("groups reset-offsets fares --share --to latest", 1, "not a share group")
	f.Expect("groups reset-offsets fares --to latest", 0, "fares: altered rides-0: 1 -> 3")
	f.Expect("groups delete fares --dry-run", 0, "would be deleted")
	f.Expect("groups delete fares", 0, "fares: deleted")
	f.Await("groups describe fares", 1, "no such group")
}

func TestStreamsGroupOnTheStatusPageAndInMetrics(t *testing.T) {
	harness.NeedKaas(t)
	broker := harness.Start(t, withoutStreamsDelays)
	await := func(path, want string) {
		t.Helper()
		harness.Eventually(t, time.Minute, func() error {
			response, err := http.Get(broker.HealthURL(t) + path)
			if err != nil {
				return err
			}
			defer response.Body.Close()
			if body, _ := io.ReadAll(response.Body); !strings.Contains(string(body), want) {
				return fmt.Errorf("%s lacks %s: %s", path, want, body)
			}
			return nil
		})
	}
	f := newFares(t, broker.Bootstrap())
	await("status/group?group=fares", `"not_ready":"Source topics tips are missing."`)
	f.Expect("topics create tips -p 1", 0)
	f.add("bob")
	f.await(2, 2)
	await("status/group?group=fares", `"lag":3,"partial":false,"streams":{"tasks":2,"processes":2}`)
	await("status/members?group=fares", `"assignment":"rides:0;tips:0","lag":2,"partial":false,"tasks":{"process":"pod-`)
	await("status/members?group=fares", `"active":"0:0","standby":"0:1"`)
	await("metrics", `kaas_group_offset{group="fares"`)
}

func TestStreamsGroupInAPushAndAMirror(t *testing.T) {
	harness.NeedKaas(t)
	source, target := harness.Start(t, withoutStreamsDelays).Bootstrap(), harness.Start(t, withoutStreamsDelays).Bootstrap()
	f, there := newFares(t, source), clitest.NewShell(t, target)
	f.leave()
	push := "mirror push --dry-run --target-config " + mirrorcli.Properties(t, "bootstrap.servers="+target)
	f.Expect(push, 0, "!group.protocol=classic", "!another topology")
	classicOnly := harness.Start(t, harness.Options{Overrides: map[string]string{"group.coordinator.rebalance.protocols": "classic,consumer"}}).Bootstrap()
	f.Await("mirror push --dry-run --target-config "+mirrorcli.Properties(t, "bootstrap.servers="+classicOnly),
		0, "start the application fares there with group.protocol=classic")
	mirrorcli.Create(t, source, classicOnly).AwaitTopic("rides", "mirroring")
	clitest.NewShell(t, classicOnly).Await("mirror check old", 0, "Streams rebalance protocol")

	mirrorcli.Create(t, source, target).AwaitTopic("rides", "mirroring")
	there.Await("mirror check old", 0, "!Streams rebalance protocol", "streams.num.standby.replicas=1 is not copied")
	there.Expect("mirror promote old --all", 0)
	there.Await("groups describe fares", 0, "rides 0 1 3 2")

	client, err := kgo.NewClient(kgo.SeedBrokers(target))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	f.send = streamsmember.Via(t.Context(), client, "fares")
	f.await(0, 0)
	f.leave()
	there.Expect("mirror push --dry-run --target-config "+mirrorcli.Properties(t, "bootstrap.servers="+source), 0, "streams group fares exists on the target")
}
