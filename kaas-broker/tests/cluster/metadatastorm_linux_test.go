package cluster

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

const (
	stormTopic = "storm"
	// franzSoftware is the name by which a broker recognizes franz-go.
	franzSoftware = "kgo"
)

// A broker pings the leaders before it answers franz-go's Metadata. That should at most double its CPU.
func BenchmarkMetadataOfManyClients(b *testing.B) {
	const clients, partitions = 1500, 30
	broker := startStormCluster(b, partitions).Controller(b)
	franz := dialAs(b, broker, franzSoftware, clients)
	others := dialAs(b, broker, "other", clients)
	var franzCPU, otherCPU time.Duration
	for b.Loop() {
		franzCPU += askAtOnce(b, broker, franz)
		otherCPU += askAtOnce(b, broker, others)
	}
	b.ReportMetric(franzCPU.Seconds()/float64(b.N), "franz-cpu-s/op")
	b.ReportMetric(franzCPU.Seconds()/otherCPU.Seconds(), "franz:other")
}

// Requests are held from the freeze of the active controller until its successor has reassigned the
// partitions. The broker's CPU includes its own part in that failover.
func BenchmarkMetadataHeldInAnElection(b *testing.B) {
	const clients, partitions = 100, 1500
	c := startStormCluster(b, partitions)
	var cpu, held time.Duration
	for b.Loop() {
		c.AwaitBalance(b)
		controller, follower := c.Controller(b), c.Follower(b)
		franz := dialAs(b, follower, franzSoftware, clients)
		controller.Freeze(b)
		began := time.Now()
		cpu += askAtOnce(b, follower, franz)
		held += time.Since(began)
		controller.Thaw(b)
	}
	b.ReportMetric(held.Seconds()/float64(b.N), "held-s/op")
	b.ReportMetric(cpu.Seconds()/held.Seconds(), "cores")
}

func startStormCluster(b *testing.B, partitions int32) *harness.Cluster {
	c := harness.StartCluster(b, 3, harness.Options{})
	client, err := kgo.NewClient(options(c.Bootstrap())...)
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	created, err := kadm.NewClient(client).CreateTopics(b.Context(), partitions, 3, nil, stormTopic)
	if err := errors.Join(err, created.Error()); err != nil {
		b.Fatal(err)
	}
	c.AwaitBalance(b)
	return c
}

func dialAs(b *testing.B, broker *harness.Broker, software string, count int) []*rawconn.Conn {
	conns := make([]*rawconn.Conn, count)
	for i := range conns {
		conn, err := rawconn.Dial(broker.Bootstrap(), stormTopic, waitTimeout)
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = conn.Close() })
		greeting := &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: software, ClientSoftwareVersion: "1"}
		if _, err := conn.Call(greeting, waitTimeout); err != nil {
			b.Fatal(err)
		}
		conns[i] = conn
	}
	return conns
}

// askAtOnce sends a Metadata request on each connection, and returns the broker's CPU time until all
// are answered.
func askAtOnce(b *testing.B, broker *harness.Broker, conns []*rawconn.Conn) time.Duration {
	request := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: new(stormTopic)}}}
	before := cpuTime(b, broker)
	for _, conn := range conns {
		if err := conn.Send(request); err != nil {
			b.Fatal(err)
		}
	}
	for _, conn := range conns {
		if _, err := conn.Receive(waitTimeout); err != nil {
			b.Fatal(err)
		}
	}
	return cpuTime(b, broker) - before
}

func cpuTime(b *testing.B, broker *harness.Broker) (total time.Duration) {
	const tick = 10 * time.Millisecond
	const userTime, systemTime = 11, 12 // the fields of proc_pid_stat(5) after the program's name
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", broker.Pid()))
	if err != nil {
		b.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(stat), ") ")
	for _, field := range strings.Fields(rest)[userTime : systemTime+1] {
		ticks, err := strconv.Atoi(field)
		if err != nil {
			b.Fatal(err)
		}
		total += time.Duration(ticks) * tick
	}
	return total
}
