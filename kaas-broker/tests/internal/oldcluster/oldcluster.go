// Package oldcluster writes a cluster's data directory as a year of use leaves it. It writes
// through the log engine, the coordinator and the controller's ledgers, so the files have the
// current format.
package oldcluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// What a cluster has at scale 1.
const (
	shortSegments = 200
	longSegments  = 1000
	deadGroups    = 5000
	offsets       = 100_000
	producers     = 10_000 // each has a transactional id
	users         = 1000   // each has a password, three ACLs and a quota
)

// These do not grow with the scale.
const (
	// longPartitions is how many partitions of each topic have longSegments: one for each broker.
	longPartitions = 3
	leaderEpochs   = 200
)

const clusterPath = "__cluster"

// Spec describes a cluster. Equal specs give the same content, apart from times and secrets.
type Spec struct {
	Seed uint64
	// Scale multiplies the segments, groups, offsets, producers and users.
	Scale float64
	// Topics have Partitions each, and no retention limit. Partition 0 knows all producers.
	Topics     []string
	Partitions int
	// Bulk are further topics, which Scale does not change.
	Bulk []Bulk
}

// Segments returns the number of segments in a partition of each topic.
func (s Spec) Segments(partition int) int {
	if partition < longPartitions {
		return s.scaled(longSegments)
	}
	return s.scaled(shortSegments)
}

func (s Spec) scaled(count int) int { return max(1, int(math.Round(float64(count)*s.Scale))) }

type writer struct {
	Spec
	dir     string
	bytes   *rand.ChaCha8
	random  *rand.Rand
	cluster *clusterdir.Dir
	volume  *storage.Volume
	engine  *storage.Engine
	topics  []topicdir.Topic
	copies  map[string]string // the path of each copy's original
}

// Write creates the data directory dir, which must be missing or empty, for brokers with node ids.
func Write(ctx context.Context, dir string, s Spec) error {
	if !(s.Scale > 0) || len(s.Topics) == 0 || s.Partitions < 1 {
		return errors.New("an old cluster needs a positive scale, a topic and a partition")
	}
	if entries, _ := os.ReadDir(dir); len(entries) > 0 {
		return fmt.Errorf("write an old cluster: %s is not empty", dir)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	disk, err := vfs.OS(dir)
	if err != nil {
		return err
	}
	defer disk.Close()
	var seed [32]byte
	binary.BigEndian.PutUint64(seed[:], s.Seed)
	w := &writer{Spec: s, dir: dir, bytes: rand.NewChaCha8(seed), copies: map[string]string{}}
	w.random = rand.New(w.bytes)
	if w.cluster, err = clusterdir.Open(ctx, disk, clusterdir.Options{Path: clusterPath, Level: clusterdir.MaxLevel()}); err != nil {
		return err
	}
	defer w.cluster.Close()
	if w.volume, err = storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: w.cluster.ClusterID(), ID: assignment.DefaultVolume}); err != nil {
		return err
	}
	if w.engine, err = storage.NewEngine(storage.Options{RetentionInterval: -1}); err != nil {
		return err
	}
	defer w.engine.Close()
	for _, name := range s.Topics {
		w.addTopic(name, s.Partitions)
	}
	for _, step := range []func(context.Context) error{w.reserveProducerIDs, w.writeLogs, w.writeCoordinator, w.writeBulk, w.copyLogs, w.writeMetadata} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("write an old cluster: %w", err)
		}
	}
	return nil
}

func (w *writer) addTopic(name string, partitions int) topicdir.Topic {
	topic := topicdir.Topic{Name: name, ID: uuid.UUID(w.randomBytes(16)), Partitions: int32(partitions)}
	w.topics = append(w.topics, topic)
	return topic
}

func (w *writer) randomBytes(count int) []byte {
	data := make([]byte, count)
	_, _ = w.bytes.Read(data) // never fails
	return data
}

// reserveProducerIDs keeps brokers from giving out the ids of the old producers, which start at 0.
func (w *writer) reserveProducerIDs(ctx context.Context) error {
	for {
		first, count, err := w.cluster.NextProducerBlock(ctx)
		if err != nil || first+count >= int64(w.scaled(producers)) {
			return err
		}
	}
}

func (w *writer) writeMetadata(ctx context.Context) error {
	epoch, err := w.cluster.Claim(ctx)
	if err != nil {
		return err
	}
	assignments, err := assignment.Open(w.cluster.Root(), assignment.Options{Epoch: int32(epoch)})
	if err != nil {
		return err
	}
	defer assignments.Close()
	policies, err := policy.Open(w.cluster.Root(), policy.Options{Epoch: int32(epoch)})
	if err != nil {
		return err
	}
	defer policies.Close()
	p, err := policies.Change(ctx, func(next *policy.Policy) error { w.addUsers(next); return nil })
	if err != nil {
		return err
	}
	_, err = assignments.Change(ctx, func(d *assignment.Draft) error {
		d.SetPolicy(p.Version)
		unassigned := []assignment.Partition{{Assigned: assignment.NoBroker, Leader: assignment.NoBroker}}
		for _, t := range w.topics {
			d.Put(&assignment.Topic{
				Name: t.Name, ID: t.ID, State: assignment.Live, Config: map[string]string{"retention.ms": "-1"},
				Partitions: slices.Repeat(unassigned, int(t.Partitions)),
			})
		}
		return nil
	})
	return err
}

func (w *writer) addUsers(p *policy.Policy) {
	for i := range w.scaled(users) {
		name := fmt.Sprint("service-", i)
		p.Users[name] = policy.Verifiers{
			auth.ScramSHA512: {Salt: w.randomBytes(24), StoredKey: w.randomBytes(64), ServerKey: w.randomBytes(64), Iterations: 4096},
		}
		for _, resource := range []auth.ResourceType{auth.Topic, auth.Group, auth.TransactionalID} {
			p.Rules = append(p.Rules, auth.Rule{
				Resource: resource, Name: name + ".", Pattern: auth.Prefixed, Principal: "User:" + name, Host: auth.Wildcard,
				Operation: auth.All, Permission: auth.Allow,
			})
		}
		p.Quotas = append(p.Quotas, auth.Quota{Entity: auth.Entity{User: name}, Limits: map[string]float64{auth.ProduceByteRate: 10 << 20}})
	}
}
