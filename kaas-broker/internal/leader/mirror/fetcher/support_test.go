package fetcher_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/progress"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/traffic"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/fetcher"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// bench is a fetcher whose files, network and time are virtual.
type bench struct {
	*testing.T
	network    *memnet.Network
	volume     *storage.Volume
	onSync     atomic.Pointer[func(path string) error]
	catalog    *catalog.Catalog
	policy     *policy.Policy
	partitions *ownership.Manager
	fetcher    *fetcher.Fetcher
	work       sync.WaitGroup
}

func run(t *testing.T, test func(b *bench)) { runOn(t, 1<<30, 0, test) }

func runOn(t *testing.T, volumeBytes, reserveBytes int64, test func(b *bench)) {
	synctest.Test(t, func(t *testing.T) {
		b := &bench{T: t, network: memnet.New(), catalog: catalog.New(), policy: policy.New()}
		engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1, CompactionInterval: -1})
		must.Succeed(b.T, err)
		b.volume, err = storage.OpenVolume(faultfs.NewFault(vfs.NewMem(volumeBytes), func(op vfs.Op) error {
			if hook := b.onSync.Load(); hook != nil && op.Kind == vfs.OpSync && !op.After {
				return (*hook)(op.Path + "/")
			}
			return nil
		}), storage.VolumeOptions{ClusterID: "here", ID: assignment.DefaultVolume, Reserve: reserveBytes})
		must.Succeed(b.T, err)
		b.partitions = ownership.New(ownership.Options{Engine: engine, Catalog: b.catalog, Volumes: volumes.Fixed(
			[]config.Volume{{Name: assignment.DefaultVolume}}, map[string]*storage.Volume{assignment.DefaultVolume: b.volume})})
		b.fetcher = fetcher.New(fetcher.Options{
			Catalog: b.catalog, Partitions: b.partitions, Traffic: traffic.New(),
			Dialer: source.Dialer{
				Allowed: netip.MustParsePrefix("192.0.2.0/24").Contains, Dial: b.network.Host("192.0.2.200").Dial,
				Lookup: func(context.Context, string, string) ([]netip.Addr, error) { return nil, errors.ErrUnsupported },
			},
		})
		b.work.Go(func() { b.partitions.Run(t.Context()) })
		b.work.Go(func() { b.fetcher.Run(t.Context()) })
		t.Cleanup(func() {
			b.work.Wait()
			must.Succeed(b.T, errors.Join(b.partitions.Shutdown(context.Background()), engine.Close()))
		})
		test(b)
	})
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// source returns a source whose mirror is defined, but has no topic before follow.
func (b *bench) source(partitions int) *mock {
	n := len(b.policy.Mirrors) + 1
	m := &mock{
		bench: b, name: fmt.Sprint("m", n), changed: make(chan struct{}), advertised: fmt.Sprint("192.0.2.", n),
		cluster: "there", id: uuid.UUID{1}, epoch: 3, logs: make([]mockLog, partitions), version: 17,
	}
	m.listen(m.advertised)
	m.define(func(d *policy.Mirror) {
		d.Source, d.ClusterID = "bootstrap.servers="+m.advertised+":9092", m.cluster
	})
	return m
}

func (m *mock) listen(ip string) {
	listener, err := m.network.Host(ip).Listen(m.Context(), ip+":9092")
	must.Succeed(m.T, err)
	m.Cleanup(func() { listener.Close() })
	m.work.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			m.work.Go(func() { m.serve(conn) })
		}
	})
}

func (m *mock) define(edit func(*policy.Mirror)) {
	m.policy = m.policy.Clone()
	d := m.policy.Mirrors[m.name]
	edit(&d)
	m.policy.Mirrors[m.name] = d
	m.fetcher.ApplyPolicy(m.policy)
}

// follow creates the mirror topic, or replaces it as a resync does.
func (m *mock) follow(settings map[string]string) {
	effective, err := topicconfig.Resolve(config.Values{}, settings)
	must.Succeed(m.T, err)
	topic := &catalog.Topic{
		Name: m.name, ID: uuid.New(), Partitions: int32(len(m.logs)), Effective: effective,
		Mirror: assignment.Mirror{Name: m.name, State: assignment.Following, SourceID: m.id},
	}
	growth := topicdir.From(topicdir.Topic{Name: topic.Name, ID: topic.ID, Partitions: topic.Partitions}, 0)
	growth.Following = true
	must.Succeed(m.T, errors.Join(topicdir.CreateAll(m.Context(), m.volume, []topicdir.Growth{growth}, 1<<20)...))
	m.catalog.Update([]*catalog.Topic{topic}, nil)
	pass(2 * time.Second)
}

// mirrored returns a source whose offsets 0 to 5 have been copied.
func (b *bench) mirrored() *mock {
	m := b.source(1)
	m.write(0, 3, 10)
	m.follow(nil)
	m.expectEqual()
	return m
}

// unobserved makes changes while the mirror is paused.
func (m *mock) unobserved(changes func()) {
	m.define(func(d *policy.Mirror) { d.Paused = true })
	pass(time.Second)
	changes()
	m.define(func(d *policy.Mirror) { d.Paused = false })
	pass(3 * time.Second)
}

func (m *mock) topic() *catalog.Topic {
	topic, _ := m.catalog.Snapshot().ByName(m.name)
	return topic
}

func (m *mock) mark(edit func(*assignment.Mirror)) {
	topic := m.topic().Clone()
	edit(&topic.Mirror)
	m.catalog.Update([]*catalog.Topic{topic}, nil)
	pass(time.Second)
}

// changeLeader ends the leadership here, and lets the next one work for a while.
func (m *mock) changeLeader() {
	topic := m.topic()
	m.catalog.Update(nil, []string{topic.Name})
	pass(time.Second)
	m.catalog.Update([]*catalog.Topic{topic}, nil)
	pass(20 * time.Second)
}

func (m *mock) local(partition int) *storage.Partition {
	p, err := m.partitions.Await(m.Context(), m.topic(), int32(partition))
	must.Succeed(m.T, err)
	return p
}

func (m *mock) progress(partition int) progress.Partition {
	all := m.fetcher.Progress(m.name)
	return all[slices.IndexFunc(all, func(p progress.Partition) bool { return int(p.Partition) == partition })]
}

// expectEqual requires that each partition is caught up, and has the source's bytes.
func (m *mock) expectEqual() {
	m.Helper()
	for i, log := range m.logs {
		p := m.progress(i)
		if !p.Verified || p.HighWatermark != log.end || p.SourceHighWatermark != log.end || p.Waiting+p.Failure != "" ||
			p.Behind < 0 || p.Behind > time.Second {
			m.Fatalf("%+v, want it caught up at %d", p, log.end)
		}
		for _, want := range log.batches {
			if want.LastOffset() < log.start {
				continue
			}
			section, err := m.local(i).Read(want.LastOffset(), storage.ReadOptions{MaxBytes: len(want)})
			must.Succeed(m.T, err)
			got := make([]byte, section.Size())
			section.ReadAt(got, 0)
			if section.Release(); !bytes.Equal(got, want) {
				m.Fatalf("partition %d differs at offset %d", i, want.BaseOffset())
			}
		}
	}
}

// expectStopped requires that partition 0 has kept offsets 0 to 5, and says why it has no more.
func (m *mock) expectStopped(failure, waiting string) {
	m.Helper()
	if p := m.progress(0); p.Verified || p.LogStart != 0 || p.HighWatermark != 6 ||
		!strings.Contains(p.Failure, failure) || !strings.Contains(p.Waiting, waiting) {
		m.Fatalf("%+v, want failure %q, waiting %q", p, failure, waiting)
	}
}
