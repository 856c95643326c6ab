package metastore_test

import (
	"context"
	"errors"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const clusterPath = "__cluster"

// process is one process that has made itself the controller of a data directory.
type process struct {
	*metastore.Store
	assignments *assignment.Store
	catalog     *catalog.Catalog
	cluster     *clusterdir.Dir
	volume      *storage.Volume
}

func resolve(overrides map[string]string) (topicconfig.Effective, error) {
	return topicconfig.Resolve(config.Values{}, overrides)
}

// tryStart opens a store over files as a process does that has just started. What it has opened is
// closed with the test.
func tryStart(t *testing.T, files vfs.FS, adjust ...func(*metastore.Options)) (*process, error) {
	t.Helper()
	p := &process{catalog: catalog.New()}
	var err error
	if p.cluster, err = clusterdir.Open(t.Context(), files, clusterdir.Options{Path: clusterPath}); err != nil {
		return nil, err
	}
	t.Cleanup(func() { _ = p.cluster.Close() })
	epoch, err := p.cluster.Claim(t.Context())
	if err != nil {
		return nil, err
	}
	if p.volume, err = storage.OpenVolume(files, storage.VolumeOptions{ClusterID: p.cluster.ClusterID(), ID: "default"}); err != nil {
		return nil, err
	}
	p.assignments, err = assignment.Open(p.cluster.Root(), assignment.Options{
		Epoch: int32(epoch), Check: p.cluster.CheckClaim, Publish: catalog.NewFollower(p.catalog, resolve).Apply,
		Import: func() ([]*assignment.Topic, error) { return metastore.Import(p.cluster.Root(), p.volume) },
	})
	if err != nil {
		return nil, err
	}
	t.Cleanup(p.assignments.Close)
	o := metastore.Options{Assignments: p.assignments, Catalog: p.catalog, Floor: p.cluster, Volumes: volumes.Only("/", p.volume), Resolve: resolve}
	for _, a := range adjust {
		a(&o)
	}
	p.Store = metastore.New(o)
	return p, nil
}

func start(t *testing.T, files vfs.FS, adjust ...func(*metastore.Options)) *process {
	t.Helper()
	p, err := tryStart(t, files, adjust...)
	must.Succeed(t, err)
	return p
}

func (p *process) create(name string, partitions int32, config map[string]string) (*catalog.Topic, error) {
	made := p.CreateTopics(context.Background(), []metastore.NewTopic{{Name: name, Partitions: partitions, Config: config}}, false)[0]
	return made.Topic, made.Err
}

func (p *process) grow(name string, total int32) error {
	return p.CreatePartitions(context.Background(), []metastore.Growth{{Topic: name, Total: total}}, false)[0].Err
}

func (p *process) set(name, key, value string) error {
	return p.AlterConfigs(context.Background(), []metastore.Alteration{{Topic: name, Change: func(overrides map[string]string) error {
		overrides[key] = value
		return nil
	}}}, false)[0].Err
}

func (p *process) remove(name string) error {
	topic, known := p.catalog.Snapshot().ByName(name)
	if !known {
		return metastore.ErrUnknownTopic
	}
	return p.DeleteTopics(context.Background(), []uuid.UUID{topic.ID})[0]
}

// topic is what the catalog shows.
func (p *process) topic(t *testing.T, name string) *catalog.Topic {
	t.Helper()
	topic, ok := p.catalog.Snapshot().ByName(name)
	if !ok {
		t.Fatalf("topic %s is not in the catalog; problems: %v", name, p.Problems())
	}
	return topic
}

// lead takes over a partition, which only works for one that is complete, and returns the leader
// epoch.
func (p *process) lead(t *testing.T, topic *catalog.Topic, partition int32) storage.Epoch {
	t.Helper()
	engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1})
	must.Succeed(t, err)
	defer func() { must.Succeed(t, engine.Close()) }()
	dir, err := topicdir.OpenPartition(p.volume, topicdir.Topic{Name: topic.Name, ID: topic.ID, Partitions: topic.Partitions}, partition, 0)
	must.Succeed(t, err)
	led, err := engine.Take(t.Context(), dir, storage.TakeOptions{Volume: p.volume, Config: storage.DefaultConfig()})
	must.Succeed(t, err)
	defer led.Abandon()
	return led.Epoch()
}

// leadAll shows that every partition of a topic is whole.
func (p *process) leadAll(t *testing.T, topic *catalog.Topic) {
	t.Helper()
	for partition := range topic.Partitions {
		p.lead(t, topic, partition)
	}
}

// run works off what is due until ctx ends.
func (p *process) run(t *testing.T) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- p.Run(ctx) }()
	return func() {
		t.Helper()
		cancel()
		if err := <-ended; err != nil && !errors.Is(err, assignment.ErrEnded) {
			t.Error(err)
		}
	}
}
