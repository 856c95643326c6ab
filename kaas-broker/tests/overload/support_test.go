package overload

import (
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

const (
	mib = 1 << 20
	// clientTimeout is the default request.timeout.ms.
	clientTimeout = 30 * time.Second
	topic         = "wide"
)

// pods are the brokers of a cluster, each in its own container.
type pods struct {
	*harness.Cluster
	containers []*harness.Container
	// secure has the address of each broker's TLS listener, by that of its plaintext one.
	secure map[string]string
	tls    *tls.Config
}

func startPods(t *testing.T, count int, memory int64, overrides map[string]string) *pods {
	t.Helper()
	p, dir := &pods{Cluster: &harness.Cluster{}, secure: map[string]string{}}, t.TempDir()
	pemFile, roots := harness.WriteCertificate(t)
	p.tls = &tls.Config{RootCAs: roots}
	settings := map[string]string{"kaas.ssl.certificate.file": pemFile, "kaas.ssl.key.file": pemFile}
	maps.Copy(settings, overrides)
	for range count {
		container := harness.NewContainer(t, memory, 0)
		p.containers = append(p.containers, container)
		plain, secure := harness.FreeAddress(t), harness.FreeAddress(t)
		p.secure[plain] = secure
		p.Add(t, container.Options(t, harness.Options{
			Dir: dir, Address: plain, Listeners: []string{"SSL://" + secure}, Overrides: settings, Decodes: []string{"compaction", "timestamp-lookup"},
		}))
	}
	p.AwaitBalance(t)
	return p
}

func wantAlive(t *testing.T, brokers ...*harness.Broker) {
	t.Helper()
	for _, b := range brokers {
		if status, left := b.Left(); left {
			t.Fatalf("the broker at %s has ended with status %d", b.Bootstrap(), status)
		}
		_, peak := b.Memory(t)
		t.Logf("the broker at %s had at most %d MiB", b.Bootstrap(), peak/mib)
	}
}

// wantProblem waits until a broker lists a problem of the kind whose message has the text.
func (p *pods) wantProblem(t *testing.T, kind, text string) {
	t.Helper()
	harness.Eventually(t, clientTimeout, func() error {
		var listed []string
		for _, b := range p.Brokers {
			report, _ := b.Health() // a broker that does not answer lists nothing
			for _, problem := range report.ProblemList {
				if problem.Kind == kind && strings.Contains(problem.Message, text) {
					t.Log(problem.Message)
					return nil
				}
				listed = append(listed, problem.Kind+": "+problem.Message)
			}
		}
		return fmt.Errorf("no problem %s with %q among %q", kind, text, listed)
	})
}

func dial(t *testing.T, address string) *rawconn.Conn {
	t.Helper()
	c, err := rawconn.Dial(address, "overload", clientTimeout)
	must.Succeed(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

// dialTLS takes the address of the broker's plaintext listener.
func (p *pods) dialTLS(t *testing.T, address string) *rawconn.Conn {
	t.Helper()
	c, err := (&tls.Dialer{Config: p.tls}).DialContext(t.Context(), "tcp", p.secure[address])
	must.Succeed(t, err)
	t.Cleanup(func() { c.Close() })
	return rawconn.New(c, "overload")
}

// ask sends one request on a connection of its own.
func ask[R kmsg.Response](address string, request kmsg.Request) (none R, _ error) {
	c, err := rawconn.Dial(address, "overload", clientTimeout)
	if err != nil {
		return none, err
	}
	defer c.Close()
	response, err := c.Call(request, clientTimeout)
	if err != nil {
		return none, err
	}
	return response.(R), nil
}

func createTopic(address, name string, partitions int32, settings ...kmsg.CreateTopicsRequestTopicConfig) error {
	request := &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 30_000}
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: partitions, ReplicationFactor: 1, Configs: settings}}
	response, err := ask[*kmsg.CreateTopicsResponse](address, request)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].ErrorCode)
}

// createWide creates the topic, and returns its partitions by the address of their leader.
func (p *pods) createWide(t *testing.T, partitions int32) map[string][]int32 {
	t.Helper()
	must.Succeed(t, createTopic(p.Brokers[0].Bootstrap(), topic, partitions))
	p.AwaitBalance(t)
	request := &kmsg.MetadataRequest{Version: 4, Topics: []kmsg.MetadataRequestTopic{{Topic: new(topic)}}}
	response, err := ask[*kmsg.MetadataResponse](p.Brokers[0].Bootstrap(), request)
	must.Succeed(t, err)
	led := map[string][]int32{}
	for _, partition := range response.Topics[0].Partitions {
		address := p.Brokers[partition.Leader-1].Bootstrap()
		led[address] = append(led[address], partition.Partition)
	}
	return led
}

// atCoordinator sends a request to the coordinator of a group or a transactional id.
func atCoordinator[R kmsg.Response](bootstrap, id string, transactional bool, request kmsg.Request) (none R, _ error) {
	find := &kmsg.FindCoordinatorRequest{Version: 2, CoordinatorKey: id}
	if transactional {
		find.CoordinatorType = 1
	}
	found, err := ask[*kmsg.FindCoordinatorResponse](bootstrap, find)
	if err != nil {
		return none, err
	}
	if found.ErrorCode != 0 {
		return none, fmt.Errorf("no coordinator: error code %d", found.ErrorCode)
	}
	return ask[R](net.JoinHostPort(found.Host, strconv.Itoa(int(found.Port))), request)
}

// poll is a long poll without a session.
func poll(partitions []int32, maxWait time.Duration) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.SessionEpoch = 11, -1
	request.MaxWaitMillis, request.MinBytes, request.MaxBytes = int32(maxWait.Milliseconds()), 1, mib
	request.Topics = []kmsg.FetchRequestTopic{{Topic: topic}}
	for _, index := range partitions {
		partition := kmsg.NewFetchRequestTopicPartition()
		partition.Partition, partition.PartitionMaxBytes = index, mib
		request.Topics[0].Partitions = append(request.Topics[0].Partitions, partition)
	}
	return request
}

func produceOne(t *testing.T, name string, partition int32) *kmsg.ProduceRequest {
	t.Helper()
	return produceZeros(t, batch.NewBuilder(), 100, name, partition)
}

// produceZeros adds a record of so many bytes to the builder's batch.
func produceZeros(t *testing.T, builder *batch.Builder, size int, name string, partition int32) *kmsg.ProduceRequest {
	t.Helper()
	builder.Add(time.Now().UnixMilli(), []byte("k"), make([]byte, size))
	records, err := builder.Build()
	must.Succeed(t, err)
	return &kmsg.ProduceRequest{Version: 8, Acks: -1, TimeoutMillis: 30_000, Topics: []kmsg.ProduceRequestTopic{
		{Topic: name, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: records}}},
	}}
}

func together(count int, do func(i int)) {
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() { do(i) })
	}
	all.Wait()
}
