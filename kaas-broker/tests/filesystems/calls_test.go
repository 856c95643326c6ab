package filesystems

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// The benchmarks of a file server run on rigs/filer, so its counts must be those of a real server.
// It models clients with directory delegations off, as the manual requires them.
func TestFilerCountsTheCallsOnNFS(t *testing.T) {
	const tolerance = 0.25
	rig := harness.FindRig(t)
	rig.Need(t, harness.LinuxNFS4)
	rig.SwitchDelegationsOffOnClients(t)
	var onNFS, onFiler map[string]float64
	t.Run("NFS", func(t *testing.T) { onNFS = countCalls(t, nfsBed(t, rig)) })
	t.Run("filer", func(t *testing.T) { onFiler = countCalls(t, filerBed(t)) })
	for work, counted := range onNFS {
		if modeled := onFiler[work]; modeled < counted*(1-tolerance) || modeled > counted*(1+tolerance) {
			t.Errorf("%s: %.1f calls on NFS, %.1f on the filer", work, counted, modeled)
		}
	}
}

// bed is a file server with two clients.
type bed struct {
	calls func() map[string]int // so far, by kind
	// start runs a broker on a client, in a directory of the file server.
	start func(client int, dir string, flags ...string) *harness.Broker
}

var mountStatistic = regexp.MustCompile(`(?m)^\s+([A-Z_]+): (\d+) `)

func nfsBed(t *testing.T, rig *harness.Rig) bed {
	t.Helper()
	unique := strconv.FormatInt(time.Now().UnixNano(), 36)
	return bed{
		calls: func() map[string]int {
			calls := map[string]int{}
			for client := 1; client <= 2; client++ {
				for _, match := range mountStatistic.FindAllStringSubmatch(rig.OnClient(t, client, "cat /proc/self/mountstats"), -1) {
					count, _ := strconv.Atoi(match[2])
					calls[match[1]] += count
				}
			}
			return calls
		},
		start: func(client int, dir string, flags ...string) *harness.Broker {
			if len(flags) > 0 {
				flags = append(flags, "--peer-listener", fmt.Sprintf("10.77.0.%d:9094", 10+client))
			}
			return rig.StartOn(t, client, harness.Options{Dir: "/data/" + dir + unique, Flags: flags})
		},
	}
}

func filerBed(t *testing.T) bed {
	t.Helper()
	work := t.TempDir()
	filer, counts := filepath.Join(work, "filer"), filepath.Join(work, "counts.json")
	harness.Command{
		Program: "go", Arguments: []string{"build", "-o", filer, "."}, Dir: filepath.Join(harness.Root(t), "rigs", "filer"),
		Env: []string{"GOWORK=off"}, Timeout: timeout,
	}.Run(t)
	store, mounts := t.TempDir(), []string{t.TempDir(), t.TempDir()}
	t.Cleanup(func() { _ = exec.Command("umount", "--lazy", "--no-canonicalize", mounts[0], mounts[1]).Run() })
	harness.Launch(t, harness.Command{Program: filer, Arguments: []string{"-profile", "nas", "-counts", counts, store, mounts[0], mounts[1]}}, func(string) {})
	b := bed{
		calls: func() map[string]int { return readFilerCalls(t, counts) },
		start: func(client int, dir string, flags ...string) *harness.Broker {
			options := withCheck("statx")
			options.Overrides["kaas.storage.reserve.bytes"] = "1048576" // as on the rig
			options.Dir, options.Flags = filepath.Join(mounts[client-1], dir), flags
			if len(flags) > 0 {
				options.Flags = append(flags, "--peer-listener", harness.FreeAddress(t))
			}
			return harness.Start(t, options)
		},
	}
	b.calls() // the filer reports once it has mounted
	return b
}

// readFilerCalls waits for a report that was written after this call began.
func readFilerCalls(t *testing.T, file string) map[string]int {
	t.Helper()
	var counts map[string]int
	for range 2 { // the first one may have been under way
		_ = os.Remove(file)
		testwait.Until(t, timeout, "the filer's report", func() bool {
			text, err := os.ReadFile(file)
			return err == nil && json.Unmarshal(text, &counts) == nil
		})
	}
	maps.DeleteFunc(counts, func(kind string, _ int) bool { return kind == "all" || strings.Contains(kind, "bytes") })
	return counts
}

// countCalls returns the calls for each kind of work. A single broker does the first three, because
// it has few calls in the background.
func countCalls(t *testing.T, b bed) map[string]float64 {
	t.Helper()
	const partitions, commits, commitRounds = 60, 20, 5
	during := func(work func()) (total float64) {
		before := b.calls()
		work()
		made := b.calls()
		for kind := range made {
			made[kind] -= before[kind]
			total += float64(made[kind])
		}
		maps.DeleteFunc(made, func(_ string, count int) bool { return count == 0 })
		t.Log(made)
		return total
	}
	// Each of these starts ends when the broker has answered for all of its partitions.
	var broker *harness.Broker
	var client *kgo.Client
	takeOver := func(machine int) {
		if broker != nil {
			client.Close()
			broker.Kill(t)
		}
		broker = b.start(machine, "single")
		client = newClient(t, broker, kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()),
			kgo.DisableIdempotentWrite(), kgo.ProducerLinger(0))
		awaitLeaders(t, client)
	}
	write := func(partition int32) {
		_, err := client.ProduceSync(t.Context(), &kgo.Record{Partition: partition, Value: []byte("record")}).First()
		must.Succeed(t, err)
	}

	calls := map[string]float64{}
	takeOver(1)
	withoutPartitions := during(func() { takeOver(2) })
	calls["a new partition"] = during(func() {
		_, err := kadm.NewClient(client).CreateTopic(t.Context(), partitions, 1, nil, topic)
		must.Succeed(t, err)
		awaitLeaders(t, client)
	}) / partitions
	for partition := range int32(partitions) {
		write(partition)
	}
	calls["a takeover"] = (during(func() { takeOver(1) }) - withoutPartitions) / partitions
	// Probes and checkpoints follow the clock, and would add more to the slower server's count.
	var rounds []float64
	for range commitRounds {
		rounds = append(rounds, during(func() {
			for range commits {
				write(0)
			}
		}))
	}
	calls["a commit"] = slices.Min(rounds) / commits
	broker.Kill(t)

	c := &harness.Cluster{}
	for id := 1; id <= 2; id++ {
		c.Brokers = append(c.Brokers, b.start(id, "cluster", "--node-id", strconv.Itoa(id)))
	}
	c.Settle(t)
	time.Sleep(20 * time.Second) // the first trials and checkpoints
	calls["an idle minute of two brokers"] = during(func() { time.Sleep(time.Minute) })
	t.Logf("calls: %v", calls)
	return calls
}

// awaitLeaders waits until all partitions and coordinator partitions of a single broker are served.
func awaitLeaders(t *testing.T, client *kgo.Client) {
	t.Helper()
	admin := kadm.NewClient(client)
	harness.Eventually(t, timeout, func() error {
		if _, err := admin.ListGroups(t.Context()); err != nil {
			return err
		}
		topics, err := admin.ListTopics(t.Context())
		if err != nil || len(topics) == 0 {
			return err
		}
		ends, err := admin.ListEndOffsets(t.Context(), topic)
		if err != nil {
			return err
		}
		return ends.Error()
	})
}
