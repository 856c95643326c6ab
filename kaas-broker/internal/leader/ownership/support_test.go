package ownership_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

var errDisk = errors.New("disk is broken")

// bench is a manager over files in memory whose operations the test can fail and delay.
type bench struct {
	t       *testing.T
	disk                     // of the default volume
	others  map[string]*disk // of further volumes: "bulk" and "fast"
	engine  *storage.Engine
	pool    *volumes.Pool
	catalog *catalog.Catalog
	*ownership.Manager
}

// disk is a volume in memory.
type disk struct {
	files  vfs.FS // as other processes see them
	fs     vfs.FS
	volume *storage.Volume

	mu   sync.Mutex
	hook vfs.Hook
}

// open opens a volume whose files may be there already.
func (d *disk) open(t *testing.T, files vfs.FS, name string) {
	t.Helper()
	d.files, d.fs = files, faultfs.NewFault(files, d.call)
	var err error
	d.volume, err = storage.OpenVolume(d.fs, storage.VolumeOptions{ClusterID: "cluster", ID: name})
	must.Succeed(t, err)
}

// bubble runs a test with a manager that follows its catalog, in virtual time.
func bubble(t *testing.T, o ownership.Options, test func(b *bench)) {
	t.Helper()
	bubbleBefore(t, o, func(*bench) {}, test)
}

// bubbleBefore is bubble with something to do before the manager runs.
func bubbleBefore(t *testing.T, o ownership.Options, before, test func(b *bench)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, nil)
		b.manage(o, before, test)
	})
}

// manage runs a test with a manager over the bench, and ends it in good order.
func (b *bench) manage(o ownership.Options, before, test func(b *bench)) {
	o.Engine, o.Volumes, o.Catalog = b.engine, b.pool, b.catalog
	b.Manager = ownership.New(o)
	before(b)
	ctx, cancel := context.WithCancel(b.t.Context())
	ran := make(chan error, 1)
	go func() { ran <- b.Run(ctx) }()
	test(b)
	for _, d := range b.disks() {
		d.onFile(nil)
	}
	cancel()
	must.Succeed(b.t, <-ran)
	must.Succeed(b.t, errors.Join(b.Shutdown(context.Background()), b.engine.Close()))
}

// newBench makes everything but the manager. earlier is a bench of another process on the same
// volumes; nil for new ones.
func newBench(t *testing.T, earlier *bench) *bench {
	t.Helper()
	b := &bench{t: t, catalog: catalog.New(), others: map[string]*disk{"bulk": {}, "fast": {}}}
	members := []config.Volume{{Name: assignment.DefaultVolume}}
	open := map[string]*storage.Volume{}
	for name, d := range b.disks() {
		var files vfs.FS = vfs.NewMem(64 << 20)
		if earlier != nil {
			files = earlier.disks()[name].files
		}
		d.open(t, files, name)
		open[name] = d.volume
		if name != assignment.DefaultVolume {
			members = append(members, config.Volume{Name: name})
		}
	}
	b.pool = volumes.Fixed(members, open)
	b.engine = b.newEngine()
	return b
}

// disks returns all volumes by their names.
func (b *bench) disks() map[string]*disk {
	all := maps.Clone(b.others)
	all[assignment.DefaultVolume] = &b.disk
	return all
}

func (b *bench) newEngine() *storage.Engine {
	b.t.Helper()
	engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1})
	must.Succeed(b.t, err)
	return engine
}

func (d *disk) call(op vfs.Op) error {
	d.mu.Lock()
	hook := d.hook
	d.mu.Unlock()
	if hook == nil {
		return nil
	}
	return hook(op)
}

// onFile sets what happens at each file operation from now on; nil for nothing.
func (d *disk) onFile(hook vfs.Hook) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hook = hook
}

// claims reports whether an operation is the beginning of a takeover, and of which partition.
func claims(op vfs.Op) (partition string, yes bool) {
	if op.After || op.Kind != vfs.OpMkdir || !strings.HasPrefix(op.Name, "leader.") {
		return "", false
	}
	return op.Path[strings.LastIndexByte(op.Path, '/')+1:], true
}

// effective is the configuration of a topic with these overrides.
func (b *bench) effective(overrides map[string]string) topicconfig.Effective {
	b.t.Helper()
	e, err := topicconfig.Resolve(config.Values{}, overrides)
	must.Succeed(b.t, err)
	return e
}

// publish makes a topic's directories and puts it into the catalog.
func (b *bench) publish(name string, partitions int32) *catalog.Topic {
	b.t.Helper()
	topic := &catalog.Topic{Name: name, ID: uuid.New(), Partitions: partitions, Effective: b.effective(nil)}
	must.Succeed(b.t, topicdir.Create(context.Background(), b.volume, dirs(topic), 0, 0))
	b.catalog.Update([]*catalog.Topic{topic}, nil)
	return topic
}

// change puts another version of a topic into the catalog.
func (b *bench) change(topic *catalog.Topic, change func(*catalog.Topic)) *catalog.Topic {
	next := topic.Clone()
	change(next)
	b.catalog.Update([]*catalog.Topic{next}, nil)
	return next
}

func dirs(topic *catalog.Topic) topicdir.Topic {
	return topicdir.Topic{Name: topic.Name, ID: topic.ID, Partitions: topic.Partitions}
}

// led waits until a partition is open and returns it.
func (b *bench) led(topic *catalog.Topic, index int32) *storage.Partition {
	b.t.Helper()
	p, err := b.Await(context.Background(), topic, index)
	must.Succeed(b.t, err)
	return p
}

// now is what Partition says after everything that can happen without time has happened.
func (b *bench) now(topic *catalog.Topic, index int32) (*storage.Partition, error) {
	synctest.Wait()
	return b.Partition(topic, index)
}

func (b *bench) expect(topic *catalog.Topic, index int32, want error) {
	b.t.Helper()
	if _, err := b.now(topic, index); !errors.Is(err, want) {
		b.t.Errorf("%s-%d: %v, want %v", topic.Name, index, err, want)
	}
}

// write appends one record and returns what its durability came to.
func write(t *testing.T, p *storage.Partition) error {
	t.Helper()
	builder := batch.NewBuilder()
	builder.Add(1, []byte("key"), []byte("value"))
	data, err := builder.Build()
	must.Succeed(t, err)
	ticket, err := p.Append(data, storage.AppendOptions{})
	if err != nil {
		return err
	}
	return ticket.WaitDurable(context.Background())
}

// steal takes a partition over as another process would.
func (b *bench) steal(topic *catalog.Topic, index int32) *storage.Partition {
	b.t.Helper()
	dir, err := topicdir.OpenPartition(b.volume, dirs(topic), index, 0)
	must.Succeed(b.t, err)
	p, err := b.engine.Take(context.Background(), dir, storage.TakeOptions{Label: "thief", Volume: b.volume, Config: storage.DefaultConfig()})
	must.Succeed(b.t, err)
	return p
}

// names lists a partition's directory.
func (b *bench) names(topic *catalog.Topic, index int32) (names []string) {
	b.t.Helper()
	dir, err := topicdir.OpenPartition(b.volume, dirs(topic), index, 0)
	must.Succeed(b.t, err)
	defer dir.Close()
	entries, err := dir.List()
	must.Succeed(b.t, err)
	for _, entry := range entries {
		names = append(names, entry.Name)
	}
	return names
}

// endByError ends the leadership of partition 0 by a failed sync.
func (b *bench) endByError(topic *catalog.Topic) error {
	b.mu.Lock()
	hook := b.hook
	b.mu.Unlock()
	var once sync.Once
	b.onFile(func(op vfs.Op) (err error) {
		if op.Kind == vfs.OpSync && strings.HasSuffix(op.Name, ".log") {
			once.Do(func() { err = errDisk })
			if err != nil {
				return err
			}
		}
		return hook(op)
	})
	p, err := b.Partition(topic, 0)
	if err != nil {
		return err
	}
	if err := write(b.t, p); !errors.Is(err, errDisk) {
		return fmt.Errorf("write with a failing sync: %w", err)
	}
	return nil
}
