package simulation

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

type partitionName struct {
	topic string
	index int32
}

func (p partitionName) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

// target is synced bytes that can be damaged: one batch of a segment, or a file of a journal.
type target struct {
	volume, dir, file string
	position, size    int
	node              int       // the broker that writes there
	powerLoss         time.Time // of that broker, before the damage; zero if it was only killed

	// Of a batch:
	partition partitionName
	offsets   storage.OffsetRange
}

func (t *target) inJournal() bool { return t.partition.topic == "" }

// damage ends a broker, and damages one of its files before any takeover has read it. Where no
// journal has entries it takes a segment.
func (c *Cluster) damage(t Trouble) {
	random := rand.New(rand.NewPCG(c.seed, c.choice("damage", 0)))
	var targets []target
	if t.Kind != DamageSegment {
		targets = c.journalTargets()
	}
	if len(targets) == 0 {
		targets = c.segmentTargets(random.IntN(2) == 0)
	}
	if len(targets) == 0 {
		c.Notef("there is nothing to damage")
		return
	}
	hit := &targets[random.IntN(len(targets))]
	p := c.Process(hit.node)
	if random.IntN(2) == 0 || hit.inJournal() && random.IntN(2) == 0 { // after a kill, a journal matters only with buffers
		p.PowerOff()
		hit.powerLoss = time.Now()
	} else {
		p.Kill()
	}
	c.operator.expect(hit)
	if err := c.spoil(hit, t.Kind == DeleteJournal && hit.inJournal(), random); err != nil {
		c.t.Errorf("damage %s/%s: %v", hit.dir, hit.file, err)
	}
	c.startAfter(t.For, p)
}

// spoil deletes the target's file, or flips one of its bits.
func (c *Cluster) spoil(hit *target, remove bool, random *rand.Rand) error {
	dir, err := c.Volume(hit.volume).Direct.OpenDir(hit.dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	if remove {
		c.Notef("broker %d has ended, and %s/%s on volume %s is deleted", hit.node, hit.dir, hit.file, hit.volume)
		return errors.Join(dir.Remove(hit.file), dir.Sync())
	}
	at, bit := random.IntN(hit.size), random.IntN(8)
	// No checksum covers a batch's offset and leader epoch, so a Fetch cannot notice damage there.
	for !hit.inJournal() && (at < 8 || at >= 12 && at < 16) {
		at = random.IntN(hit.size)
	}
	c.Notef("broker %d has ended, and bit %d of byte %d+%d of %s/%s on volume %s is wrong; offsets %v",
		hit.node, bit, hit.position, at, hit.dir, hit.file, hit.volume, hit.offsets)
	data, err := vfs.ReadFile(dir, hit.file, maxFileSize)
	if err != nil {
		return err
	}
	file, err := dir.OpenWrite(hit.file)
	if err != nil {
		return err
	}
	at += hit.position
	_, err = file.WriteAt([]byte{data[at] ^ 1<<bit}, int64(at))
	return errors.Join(err, file.Sync(), file.Close())
}

// segmentTargets are the batches of all topics, or only the last of each partition.
func (c *Cluster) segmentTargets(onlyLast bool) (all []target) {
	a, err := c.Assignment()
	if err != nil {
		return nil
	}
	for _, topic := range a.Topics() {
		for i := range topic.Partitions {
			if p := &topic.Partitions[i]; topic.State == assignment.Live && p.Leader > 0 {
				batches := c.batchesOf(topic, int32(i))
				if onlyLast {
					batches = batches[max(len(batches)-1, 0):]
				}
				all = append(all, batches...)
			}
		}
	}
	return all
}

func (c *Cluster) batchesOf(topic *assignment.Topic, index int32) (all []target) {
	p := &topic.Partitions[index]
	t := target{volume: p.Location().Volume, node: int(p.Leader), partition: partitionName{topic.Name, index}}
	t.dir = topicdir.PartitionPath(topicdir.Topic{Name: topic.Name, ID: topic.ID}, index, storage.Epoch(p.Copy))
	for _, t.file = range c.list(t.volume, t.dir, ".log") {
		data := c.synced(t.volume, t.dir, t.file)
		for t.position = 0; ; t.position += t.size {
			b, _, err := batch.Next(data[t.position:])
			if err != nil || !b.ValidCRC() {
				break
			}
			t.size, t.offsets = len(b), storage.OffsetRange{First: b.BaseOffset(), Last: b.LastOffset()}
			all = append(all, t)
		}
	}
	return all
}

// journalTargets are the journal files of topics that have entries.
func (c *Cluster) journalTargets() (all []target) {
	for _, volume := range volumes {
		for _, name := range c.list(volume, storage.JournalDir, "") {
			t := target{volume: volume, dir: path.Join(storage.JournalDir, name)}
			if _, err := fmt.Sscanf(name, "%d-", &t.node); err != nil {
				continue
			}
			for _, t.file = range c.list(volume, t.dir, ".journal") {
				if t.size = len(bytes.TrimRight(c.synced(volume, t.dir, t.file), "\x00")); t.size > 0 {
					all = append(all, t)
				}
			}
		}
	}
	return all
}

// list returns the sorted names in a directory that have a suffix; none if it has gone.
func (c *Cluster) list(volume, at, suffix string) (names []string) {
	dir, err := c.Volume(volume).Direct.OpenDir(at)
	if err != nil {
		return nil
	}
	defer dir.Close()
	entries, _ := dir.List()
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name, suffix) {
			names = append(names, entry.Name)
		}
	}
	slices.Sort(names)
	return names
}

const maxFileSize = 1 << 30

// synced returns a file up to the first byte that a crash of its server could still change.
func (c *Cluster) synced(volume, at, name string) []byte {
	dir, err := c.Volume(volume).Direct.OpenDir(at)
	if err != nil {
		return nil
	}
	defer dir.Close()
	data, _ := vfs.ReadFile(dir, name, maxFileSize)
	for _, change := range c.Volume(volume).Server.Pending() {
		if change.Name == name {
			data = data[:min(int64(len(data)), change.Offset)]
		}
	}
	return data
}
