package filesystems

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

const (
	// The file server's bandwidth is low enough that it limits the emulated brokers, and not their CPU.
	overloadMegabytesPerSecond = 4
	floodRecordBytes           = 16_000
	floodInterval              = time.Second * floodRecordBytes / (2 * overloadMegabytesPerSecond * 1e6)
	// floodRecords take 20 s at that bandwidth.
	floodRecords = 20 * overloadMegabytesPerSecond * 1_000_000 / floodRecordBytes
)

// A producer offers twice the file server's bandwidth. That alone must move no partition.
func TestFloodOnNFS(t *testing.T) {
	o := startOverload(t)
	var logged []int
	for _, b := range o.cluster.Brokers {
		logged = append(logged, len(b.Log()))
	}
	stop := o.flood()
	testwait.Until(t, timeout, "the flood's records", func() bool { return o.acknowledgedOfFlood() >= floodRecords })
	for i, b := range o.cluster.Brokers {
		if line := blameLine.FindString(b.Log()[logged[i]:]); line != "" {
			t.Errorf("broker %d: %s", i+1, line)
		}
	}
	o.killBrokerAndController()
	o.finish(stop)
}

// Another program on one broker's machine fills that machine's connection to the file server.
func TestGreedyProgramOnNFS(t *testing.T) {
	o := startOverload(t)
	machine := fmt.Sprint("c", slices.Index(o.cluster.Brokers, o.cluster.Follower(t))+1)
	file := o.cluster.Brokers[0].Dir() + ".greedy"
	o.rig.Do(t, "spawn", "-u", machine, "greedy", "--", "sh", "-c",
		fmt.Sprintf("while dd if=/dev/zero of=%[1]s bs=1M count=32 conv=fsync; do touch /tmp/%[2]s; done", file, t.Name()))
	testwait.Until(t, timeout, "the greedy program's first file", func() bool {
		return strings.Contains(o.rig.Do(t, "exec", machine, "--", "ls", "/tmp"), t.Name())
	})
	o.load.awaitAcks(time.Now(), nil)
	o.killBrokerAndController()
	o.finish(func() { o.rig.Do(t, "kill", "-s", "KILL", machine, "greedy") })
}

// overload is three brokers with small producers, on a file server with little bandwidth.
type overload struct {
	t       *testing.T
	rig     *harness.Rig
	cluster *harness.Cluster
	load    *load
}

func startOverload(t *testing.T) *overload {
	t.Helper()
	const brokers = 3
	rig := harness.FindRig(t)
	rig.Need(t, harness.LinuxNFS4)
	if rig.Clients(t) < brokers {
		t.Skip("needs three machines")
	}
	rig.SwitchDelegationsOffOnClients(t) // as the manual requires
	c := rig.StartCluster(t, brokers, harness.Options{Overrides: map[string]string{"kaas.log.format": "json"}})
	o := &overload{t: t, rig: rig, cluster: c, load: startLoad(t, brokers, c.Brokers...)}
	c.Settle(t)
	rig.Do(t, "rate", "server", fmt.Sprint(overloadMegabytesPerSecond))
	t.Cleanup(func() { rig.Do(t, "rate", "server", "0") })
	return o
}

// flood writes to the load's topic, so that the load's verdict covers its records too.
func (o *overload) flood() (stop func()) {
	client := newClient(o.t, o.cluster.Brokers[0], kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MaxBufferedRecords(floodRecords/4))
	id, padding := int(o.load.lastID.Add(1)), strings.Repeat(" ", floodRecordBytes)
	flooding, cancel := context.WithCancel(o.t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		tick := time.Tick(floodInterval)
		for number := 0; flooding.Err() == nil; number++ {
			<-tick
			a := ack{partition: int32(number) % o.load.partitions, stamp: ledger.Stamp{Producer: id, Number: number}, sent: time.Now()}
			record := &kgo.Record{Partition: a.partition, Value: []byte(a.stamp.String() + padding)}
			client.Produce(o.t.Context(), record, func(r *kgo.Record, err error) {
				if err == nil {
					a.offset, a.answered = r.Offset, time.Now()
					o.load.note(a)
				}
			})
		}
	}()
	return func() {
		cancel()
		<-ended
		if err := client.Flush(o.t.Context()); err != nil {
			o.t.Error(err)
		}
	}
}

// acknowledgedOfFlood relies on the flood's records naming no broker.
func (o *overload) acknowledgedOfFlood() (count int) {
	o.load.mutex.Lock()
	defer o.load.mutex.Unlock()
	for _, a := range o.load.acks {
		if a.broker == nil {
			count++
		}
	}
	return count
}

func (o *overload) killBrokerAndController() {
	for _, choose := range []func(testing.TB) *harness.Broker{o.cluster.Follower, o.cluster.Controller} {
		victim := choose(o.t)
		began := time.Now()
		victim.Kill(o.t)
		o.load.awaitAcks(time.Now(), victim)
		o.t.Logf("all partitions are served %.1f s after a kill", time.Since(began).Seconds())
		victim.Resume(o.t)
	}
}

func (o *overload) finish(stop func()) {
	o.rig.Do(o.t, "rate", "server", "0")
	stop()
	o.cluster.Settle(o.t)
	o.load.expectNoLoss(o.cluster.Brokers[0])
}
