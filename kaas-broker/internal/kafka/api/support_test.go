package api_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/producerids"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/clusterview"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/sharesession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/streamsapps"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/sharepartition"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	nodeID       = 7
	listenerName = "CLIENTS"
	host, port   = "broker.example", 9092
)

// bench is a whole broker without sockets: real topics, partitions and files, in memory.
type bench struct {
	t              testing.TB
	conn           *protocol.Conn
	fs             vfs.FS
	volume         *storage.Volume
	engine         *storage.Engine
	catalog        *catalog.Catalog
	topics         *metastore.Store
	partitions     *ownership.Manager
	decodeCounters *batch.DecodeCounters
	coordinated    *coordinator.Coordinator
	groups         api.Groups
	transactions   api.Transactions
	handlers       *api.Handlers
	rows           map[int16]protocol.API
	assignments    *assignment.Store
	policies       policies
}

// policies keeps a policy in memory, as the only broker would on a disk.
type policies struct {
	mutex   sync.Mutex
	current *policy.Policy
}

func (p *policies) Current() *policy.Policy {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.current == nil {
		p.current = &policy.Policy{Salt: []byte("salt")}
	}
	return p.current
}

func (p *policies) Change(_ context.Context, edit func(*policy.Policy) error) (*policy.Policy, error) {
	next := p.Current().Clone()
	if err := edit(next); err != nil {
		return nil, err
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	next.Generation++
	p.current = next
	return next, nil
}

// setup is what a test may choose.
type setup struct {
	refreshCatalog func(context.Context) error

	audit  *audit.Log
	config config.Config
	logger zerolog.Logger
	fs     vfs.FS
	remote storage.RemoteOptions
	wrap   func(*setup, api.Partitions) api.Partitions
	// cluster is what the handlers know of other brokers; nil: there are none.
	cluster          func(*bench, api.Partitions) api.Cluster
	activeController api.ActiveController
	authorizer       auth.Authorizer
	fetchQuota       api.FetchQuota // nil: none
	draining         chan struct{}
	groups           *coordinator.Options // nil: no group coordinator
	// transactions puts something in front of the coordinator; nil: nothing.
	transactions func(api.Transactions) api.Transactions
	// policies puts something in front of those of the bench; nil: nothing.
	policies func(api.Policies) api.Policies
	// volumes are beside the default one, by their names; nil: it is offline.
	volumes map[string]*storage.Volume
	dataDir string // the path of the default one
	moves   api.Moves
	targets api.Targets // nil: those of the bench

	leaderless func(*catalog.Topic)
	limits     *usage.Limits

	sharePartitions *sharepartition.Manager
	shareSessions   *sharesession.Cache
}

func newBench(t testing.TB, choose ...func(*setup)) *bench {
	t.Helper()
	s := setup{fs: vfs.NewMem(256 << 20), activeController: &desk{}, dataDir: "/data", config: config.Config{
		Topics: config.Topics{AutoCreate: true, Partitions: 2},
		Fetch:  config.Fetch{MaxBytes: 50 << 20, SessionSlots: 4},
		Values: config.Values{},
	}}
	for _, c := range choose {
		c(&s)
	}
	b := &bench{t: t, fs: s.fs, catalog: catalog.New(), decodeCounters: &batch.DecodeCounters{}}
	b.conn = protocol.NewConn(protocol.ConnInfo{ID: "test", Listener: listenerName, Subject: auth.Subject{Principal: protocol.Anonymous}, Draining: s.draining})
	cluster, err := clusterdir.Open(context.Background(), s.fs, clusterdir.Options{Path: "__cluster"})
	must.Succeed(t, err)
	b.volume, err = storage.OpenVolume(s.fs, storage.VolumeOptions{ClusterID: cluster.ClusterID(), ID: "default"})
	must.Succeed(t, err)
	b.engine, err = storage.NewEngine(storage.Options{DecodeCounters: b.decodeCounters, RetentionInterval: -1, Remote: s.remote})
	must.Succeed(t, err)
	pool := poolOf(s.dataDir, b.volume, s.volumes)
	owned := ownership.Options{ClusterID: cluster.ClusterID(), Engine: b.engine, Volumes: pool, Catalog: b.catalog}
	if s.groups != nil {
		owned.Slots = b.slots(cluster)
	}
	b.partitions = ownership.New(owned)
	resolve := func(overrides map[string]string) (topicconfig.Effective, error) {
		return topicconfig.Resolve(s.config.Values, overrides)
	}
	assignments, err := assignment.Open(cluster.Root(), assignment.Options{Publish: catalog.NewFollower(b.catalog, resolve).Apply})
	must.Succeed(t, err)
	b.assignments = assignments
	b.topics = metastore.New(metastore.Options{
		Assignments: assignments, Catalog: b.catalog, Floor: cluster, Volumes: pool, Resolve: resolve, Abandon: b.partitions.Abandon,
		HasMirror: func(string) bool { return true },
	})
	ids := producerids.New(cluster)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = b.partitions.Run(ctx) })
	if s.groups != nil {
		s.groups.Source, s.groups.ProducerIDs, s.groups.Delivery = b.partitions, ids, delivery{b}
		s.groups.Consumers.Topics = api.ConsumerTopics(b.catalog)
		b.coordinated = coordinator.New(*s.groups)
		running.Go(func() { _ = b.coordinated.Run(ctx) })
		b.groups, b.transactions = b.coordinated, b.coordinated
	}
	t.Cleanup(func() {
		cancel()
		running.Wait()
		_ = b.partitions.Shutdown(context.Background())
		assignments.Close()
		must.Succeed(t, errors.Join(b.engine.Close(), cluster.Close()))
	})
	if s.transactions != nil {
		b.transactions = s.transactions(b.transactions)
	}
	var partitions api.Partitions = b.partitions
	if s.wrap != nil {
		partitions = s.wrap(&s, partitions)
	}
	self := api.Broker{NodeID: nodeID, Rack: "zone-a", Advertised: func(listener string) (string, int32) {
		if listener != listenerName {
			t.Errorf("asked for the address of listener %q", listener)
		}
		return host, port
	}}
	var brokers api.Cluster = clusterview.NewSingle(self, partitions, b.coordinated)
	if s.cluster != nil {
		brokers = s.cluster(b, partitions)
	}
	var decided api.Policies = &b.policies
	if s.policies != nil {
		decided = s.policies(decided)
	}
	if s.targets == nil {
		s.targets = b.topics
	}
	apps := streamsapps.New()
	running.Go(func() { _ = apps.Run(ctx) })
	b.handlers = api.New(api.Deps{
		RefreshCatalog: s.refreshCatalog,

		Catalog: b.catalog, Partitions: partitions, Topics: b.topics, Groups: b.groups, Transactions: b.transactions, ProducerIDs: ids, Config: &s.config,
		Authorizer: s.authorizer, Policies: decided, FetchQuota: s.fetchQuota, DecodeCounters: b.decodeCounters,
		Logger: s.logger, Audit: s.audit,
		Broker:  api.Identity{ClusterID: cluster.ClusterID(), NodeID: nodeID},
		Cluster: brokers, ActiveController: s.activeController, Volumes: pool, Moves: s.moves, Targets: s.targets, Leaderless: s.leaderless,
		SharePartitions: s.sharePartitions, ShareSessions: s.shareSessions, Limits: s.limits, StreamsApps: apps,
	})
	b.rows = map[int16]protocol.API{}
	for _, row := range b.handlers.Table().APIs() {
		b.rows[row.Key] = row
	}
	return b
}

// topic makes a topic, with configuration given as pairs of name and value, and waits until it is
// served.
func (b *bench) topic(name string, partitions int32, pairs ...string) *catalog.Topic {
	b.t.Helper()
	overrides := map[string]string{}
	for i := 0; i+1 < len(pairs); i += 2 {
		overrides[pairs[i]] = pairs[i+1]
	}
	made := b.topics.CreateTopics(context.Background(), []metastore.NewTopic{{Name: name, Partitions: partitions, Config: overrides}}, false)[0]
	must.Succeed(b.t, made.Err)
	for index := range partitions {
		_, err := b.partitions.Await(context.Background(), made.Topic, index)
		must.Succeed(b.t, err)
	}
	return made.Topic
}

// remove deletes a topic.
func (b *bench) remove(name string) {
	b.t.Helper()
	topic, known := b.catalog.Snapshot().ByName(name)
	if !known {
		b.t.Fatalf("no topic %s", name)
	}
	must.Succeed(b.t, b.topics.DeleteTopics(context.Background(), []uuid.UUID{topic.ID})[0])
}

func (b *bench) partition(topic *catalog.Topic, index int32) *storage.Partition {
	b.t.Helper()
	p, err := b.partitions.Await(context.Background(), topic, index)
	must.Succeed(b.t, err)
	return p
}

// steal makes another owner take a partition over, as another process would. What fenced the
// broker's own partition ends with the test.
func (b *bench) steal(topic *catalog.Topic, index int32) *storage.Partition {
	b.t.Helper()
	dir, err := b.fs.OpenDir(fmt.Sprintf("%s/%s/%d", topic.Name, topic.ID, index))
	must.Succeed(b.t, err)
	p, err := b.engine.Take(context.Background(), dir, storage.TakeOptions{Label: "thief", Volume: b.volume, Config: storage.DefaultConfig()})
	must.Succeed(b.t, err)
	return p
}

// writeElsewhere lets another owner take a partition, append to it and hand it over. It returns the
// other's epoch.
func (b *bench) writeElsewhere(topic *catalog.Topic, index int32, records batch.Batch) storage.Epoch {
	b.t.Helper()
	thief := b.steal(topic, index)
	ticket, err := thief.Append(records, storage.AppendOptions{})
	must.Succeed(b.t, err)
	must.Succeed(b.t, ticket.WaitDurable(context.Background()))
	must.Succeed(b.t, thief.Handover(context.Background()))
	return thief.Epoch()
}

// start passes a request through the wire format and begins it.
func (b *bench) start(ctx context.Context, request kmsg.Request) (codec.RequestHeader, protocol.FinishFunc) {
	b.t.Helper()
	header := codec.RequestHeader{Key: request.Key(), Version: request.GetVersion(), CorrelationID: 99}
	decoded, err := codec.Latest().DecodeRequest(header, request.AppendTo(nil))
	must.Succeed(b.t, err)
	row, known := b.rows[header.Key]
	if !known {
		b.t.Fatalf("no handler for key %d", header.Key)
	}
	return header, row.Start(ctx, &protocol.Request{Header: header, Message: decoded, Conn: b.conn, Received: time.Now()})
}

// reply runs a request to its reply. The test's end releases what it holds.
func (b *bench) reply(request kmsg.Request) (codec.RequestHeader, protocol.Reply) {
	b.t.Helper()
	header, finish := b.start(context.Background(), request)
	reply, err := finish(context.Background())
	must.Succeed(b.t, err)
	return header, reply
}

// ask runs a request and reads its answer back from the wire format.
func ask[R kmsg.Response](b *bench, request kmsg.Request) R {
	b.t.Helper()
	header, reply := b.reply(request)
	return read[R](b, header, request, reply)
}

func read[R kmsg.Response](b *bench, header codec.RequestHeader, request kmsg.Request, reply protocol.Reply) R {
	b.t.Helper()
	if reply.Message == nil {
		b.t.Fatalf("no answer to %T", request)
	}
	if reply.Message.GetVersion() != header.Version {
		b.t.Fatalf("answer of version %d to version %d", reply.Message.GetVersion(), header.Version)
	}
	wire := encode(b.t, header, reply)
	if size := binary.BigEndian.Uint32(wire); int(size) != len(wire)-4 {
		b.t.Fatalf("size prefix %d of %d bytes", size, len(wire)-4)
	}
	response := request.ResponseKind()
	skip := 8
	if response.IsFlexible() {
		skip = 9
	}
	must.Succeed(b.t, response.ReadFrom(wire[skip:]))
	if fetch, is := request.(*kmsg.FetchRequest); is && fetch.Version >= 4 {
		checkFetchBounds(b.t, fetch, response.(*kmsg.FetchResponse))
	}
	return response.(R)
}

// encode is what the protocol server does with a reply.
func encode(t testing.TB, header codec.RequestHeader, reply protocol.Reply) []byte {
	t.Helper()
	fetched, is := reply.Message.(*kmsg.FetchResponse)
	if !is {
		return codec.AppendResponse(nil, header, reply.Message)
	}
	section := func(topic, partition int) protocol.Section {
		if topic >= len(reply.Sections) || partition >= len(reply.Sections[topic]) {
			return nil
		}
		return reply.Sections[topic][partition]
	}
	envelope, cuts := codec.AppendFetchResponse(nil, header, fetched, func(topic, partition int) int {
		if s := section(topic, partition); s != nil {
			return int(s.Size())
		}
		return 0
	})
	var wire []byte
	at := 0
	for _, cut := range cuts {
		wire = append(wire, envelope[at:cut.At]...)
		at = cut.At
		s := section(cut.Topic, cut.Partition)
		data := make([]byte, s.Size())
		if _, err := s.ReadAt(data, 0); err != nil && !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		wire = append(wire, data...)
		s.Release()
	}
	return append(wire, envelope[at:]...)
}

// records builds a batch with these values, a second apart from timestamp 1000 on.
func records(t testing.TB, values ...string) batch.Batch {
	t.Helper()
	return build(t, func(*batch.Builder) {}, values...)
}

func build(t testing.TB, adjust func(*batch.Builder), values ...string) batch.Batch {
	t.Helper()
	builder := batch.NewBuilder()
	adjust(builder)
	for i, value := range values {
		builder.Add(int64(1000+1000*i), []byte("key"), []byte(value))
	}
	b, err := builder.Build()
	must.Succeed(t, err)
	return b
}

// produceRequest is one of a single batch.
func produceRequest(version, acks int16, topic string, partition int32, data []byte) *kmsg.ProduceRequest {
	request := kmsg.NewPtrProduceRequest()
	request.Version, request.Acks, request.TimeoutMillis = version, acks, 10_000
	request.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: data}}}}
	return request
}

// produce appends a batch and returns its row.
func (b *bench) produce(topic string, partition int32, data []byte) kmsg.ProduceResponseTopicPartition {
	b.t.Helper()
	return ask[*kmsg.ProduceResponse](b, produceRequest(10, -1, topic, partition, data)).Topics[0].Partitions[0]
}

// write appends values that must be accepted.
func (b *bench) write(topic string, partition int32, values ...string) {
	b.t.Helper()
	if row := b.produce(topic, partition, records(b.t, values...)); row.ErrorCode != 0 {
		b.t.Fatalf("produce: error %d", row.ErrorCode)
	}
}

// fetchRequest is one of a single partition, without a session and without waiting.
func fetchRequest(version int16, topic *catalog.Topic, partition int32, offset int64) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.MinBytes, request.MaxBytes, request.SessionEpoch = version, 1, 1<<20, -1
	wanted := kmsg.NewFetchRequestTopicPartition()
	wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes = partition, offset, 1<<20
	request.Topics = []kmsg.FetchRequestTopic{{Topic: topic.Name, TopicID: topic.ID, Partitions: []kmsg.FetchRequestTopicPartition{wanted}}}
	return request
}

func (b *bench) fetch(request *kmsg.FetchRequest) *kmsg.FetchResponse {
	b.t.Helper()
	return ask[*kmsg.FetchResponse](b, request)
}

// values are what a record set holds, as far as its batches are whole.
func values(t testing.TB, set []byte) []string {
	t.Helper()
	var all []string
	for len(set) > 0 {
		b, rest, err := batch.Next(set)
		if errors.Is(err, batch.ErrTruncated) {
			break
		}
		must.Succeed(t, err)
		for record, err := range b.Records(nil, batch.SiteTool, 0) {
			must.Succeed(t, err)
			all = append(all, string(record.Value))
		}
		set = rest
	}
	return all
}

// decodes are the sites that have decoded records.
func (b *bench) decodes() map[batch.Site]batch.Counts {
	counts := b.decodeCounters.Snapshot()
	maps.DeleteFunc(counts, func(_ batch.Site, c batch.Counts) bool { return c == batch.Counts{} })
	return counts
}
