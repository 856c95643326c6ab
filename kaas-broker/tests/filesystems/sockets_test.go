package filesystems

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const marker = "value-of-a-record"

// killScript kills the broker in its machine, and waits until no socket of a port is listening or
// established. It prints the uptime and the count of NFS calls, before and after.
const killScript = `
now() { read up _ </proc/uptime; while read key n _; do [ $key != rpc ] || echo -n "$up $n "; done </proc/net/rpc/nfs; }
open() { grep -Eqs ':%04X [0-9A-F:]+ (01|0A) ' /proc/net/tcp6 /proc/net/tcp; }
open && pid=$(pidof kaas) || exit 1
now; kill -KILL $pid
while open; do usleep 20000; done
now`

// The kernel writes back each dirty file of a killed process, and closes each open one at the
// server. Clients and the active controller notice the kill only when the sockets close.
func TestKilledBrokerClosesSocketsOnNFS(t *testing.T) {
	const few, many, maxCalls = 10, 400, 100
	rig := harness.FindRig(t)
	rig.Need(t, harness.LinuxNFS4, harness.Ganesha)
	for _, segments := range []int32{few, many} {
		t.Run(fmt.Sprint(segments), func(t *testing.T) {
			seconds, calls := killWithOpenSegments(t, rig, segments)
			t.Logf("the sockets closed after %.2f s and %d NFS calls", seconds, calls)
			if calls > maxCalls {
				t.Errorf("the sockets waited for more than %d calls", maxCalls)
			}
		})
	}
}

func killWithOpenSegments(t *testing.T, rig *harness.Rig, segments int32) (seconds float64, calls int) {
	shell := func(script string) string { return rig.Do(t, "exec", "-u", "c1", "--", "sh", "-c", script) }
	b := rig.Start(t, defaultOptions())
	conn, err := rawconn.Dial(b.Bootstrap(), "producer", timeout) // its descriptor is below the segments'
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	newLoad(t, segments, b)
	produce := func() bool { return produceToAll(t, conn, segments) }
	testwait.Until(t, 3*timeout, "a segment in each partition", produce) // an emulated machine takes minutes
	defer b.Kill(t)
	rig.Do(t, "delay", "c1", "20ms")
	defer rig.Do(t, "delay", "c1", "0s")
	testwait.Until(t, timeout, "journaled records", func() bool {
		return produce() && strings.Count(shell("find "+b.Dir()+"/"+storage.JournalDir+" -type f | xargs strings"), marker) > int(segments)/2
	})
	if open := strings.Count(shell("ls -l /proc/$(pidof kaas)/fd || true"), ".log\n"); open < int(segments) {
		t.Fatalf("only %d segments are open", open)
	}
	testwait.Until(t, timeout, "a recent record in each segment", produce)
	output := shell(fmt.Sprintf(killScript, netip.MustParseAddrPort(b.Bootstrap()).Port()))
	var killed, closed float64
	var before, after int
	if _, err := fmt.Sscan(output, &killed, &before, &closed, &after); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return closed - killed, after - before
}

// produceToAll reports whether each partition has acknowledged its record of one request.
func produceToAll(t *testing.T, conn *rawconn.Conn, partitions int32) bool {
	builder := batch.NewBuilder()
	builder.Add(time.Now().UnixMilli(), nil, []byte(marker))
	records, err := builder.Build()
	if err != nil {
		t.Fatal(err)
	}
	all := kmsg.ProduceRequestTopic{Topic: topic}
	for partition := range partitions {
		all.Partitions = append(all.Partitions, kmsg.ProduceRequestTopicPartition{Partition: partition, Records: records})
	}
	response, err := conn.Call(&kmsg.ProduceRequest{
		Version: 8, Acks: -1, TimeoutMillis: int32(timeout.Milliseconds()), Topics: []kmsg.ProduceRequestTopic{all},
	}, timeout)
	if err != nil {
		t.Fatal(err)
	}
	return !slices.ContainsFunc(response.(*kmsg.ProduceResponse).Topics[0].Partitions,
		func(p kmsg.ProduceResponseTopicPartition) bool { return p.ErrorCode != 0 })
}
