package damage

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// broker is an engine that journals every small commit. Use it in a synctest bubble.
type broker struct {
	t      *testing.T
	fs     *faultfs.Crash
	engine *storage.Engine
	volume *storage.Volume
	config storage.Config
	log    strings.Builder
	random *rand.Rand

	sequences map[string]int32
	markers   int64
}

func newBroker(t *testing.T, fs *faultfs.Crash, journaled bool) *broker {
	t.Helper()
	return newBufferingBroker(t, fs, journaled, 0)
}

func newBufferingBroker(t *testing.T, fs *faultfs.Crash, journaled bool, buffer int64) *broker {
	t.Helper()
	b := &broker{t: t, fs: fs, config: storage.DefaultConfig(), random: rand.New(rand.NewPCG(1, 1)), sequences: map[string]int32{}}
	b.config.VerifyTransactions, b.config.IndexInterval = false, 512
	var err error
	b.volume, err = storage.OpenVolume(fs, storage.VolumeOptions{ClusterID: "c", ID: "v"})
	must.Succeed(t, err)
	b.engine, err = storage.NewEngine(storage.Options{
		Logger: zerolog.New(zerolog.SyncWriter(&b.log)), RetentionInterval: -1, CompactionInterval: -1,
		Journal: storage.JournalOptions{Always: true, FileBytes: 10 << 10, MaxGroupBytes: 2 << 10, BufferBytes: buffer},
	})
	must.Succeed(t, err)
	t.Cleanup(func() { must.Succeed(t, b.engine.Close()) })
	if journaled {
		b.engine.EnableJournal("broker")
	}
	return b
}

func newDisk() *faultfs.Crash { return faultfs.NewCrash(256 << 20) }

// stop returns the disk as a kill or a power cut would leave it.
func (b *broker) stop(survives faultfs.Choice) *faultfs.Crash {
	synctest.Wait()
	return b.fs.PowerCut(survives)
}

func (b *broker) logged(text string) bool {
	synctest.Wait()
	return strings.Contains(b.log.String(), text)
}

func open(t *testing.T, fs vfs.FS, at string) vfs.Dir {
	t.Helper()
	dir, err := fs.OpenDir(at)
	must.Succeed(t, err)
	return dir
}

func (b *broker) options(name string) storage.TakeOptions {
	return storage.TakeOptions{Label: name, Path: name, Volume: b.volume, Config: b.config}
}

func (b *broker) create(name string) *storage.Partition {
	must.Succeed(b.t, b.fs.MkdirAll(name))
	must.Succeed(b.t, storage.InitPartition(open(b.t, b.fs, name), 0))
	return b.mustTake(name)
}

func (b *broker) take(name string) (*storage.Partition, error) {
	return b.engine.Take(b.t.Context(), open(b.t, b.fs, name), b.options(name))
}

func (b *broker) mustTake(name string) *storage.Partition {
	b.t.Helper()
	p, err := b.take(name)
	must.Succeed(b.t, err)
	return p
}

func (b *broker) plan(name string) *storage.Repair {
	b.t.Helper()
	report, err := b.engine.PlanRepair(b.t.Context(), open(b.t, b.fs, name), b.options(name))
	must.Succeed(b.t, err)
	return report
}

func (b *broker) repair(name string) *storage.Partition {
	b.t.Helper()
	o := b.options(name)
	o.Repair = true
	p, err := b.engine.Take(b.t.Context(), open(b.t, b.fs, name), o)
	must.Succeed(b.t, err)
	return p
}

// verify returns the damage that kaas-log verify would find.
func (b *broker) verify(name string) (found []string) {
	inspection, err := logtool.Inspect(open(b.t, b.fs, name))
	if err != nil {
		return []string{err.Error()}
	}
	if journals, err := b.fs.OpenDir(storage.JournalDir); err == nil {
		inspection.UseJournals(journals)
	} else if inspection.Journal != "" {
		return []string{"no journals"}
	}
	must.Succeed(b.t, inspection.Verify(func(f storage.Finding) {
		if f.Damage {
			found = append(found, f.File+": "+f.What)
		}
	}))
	return found
}

// produce appends a batch of one record; with a producer id of 0 or more, in a transaction.
func (b *broker) produce(p *storage.Partition, producer int64, size int) int64 {
	b.t.Helper()
	builder := batch.NewBuilder()
	if key := fmt.Sprint(p.Label(), producer); producer >= 0 {
		builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence, builder.Transactional = producer, 0, b.sequences[key], true
		b.sequences[key]++
	}
	value := make([]byte, size)
	for i := range value {
		value[i] = 'a' + byte(b.random.IntN(26))
	}
	builder.Add(946_684_800_000+p.Offsets().LogEnd, fmt.Append(nil, b.random.IntN(40)), value)
	built, err := builder.Build()
	must.Succeed(b.t, err)
	return storagetest.Append(b.t, p, built).BaseOffset
}

func (b *broker) end(p *storage.Partition, producer int64, commit bool) int64 {
	b.t.Helper()
	b.markers++
	ticket, err := p.AppendMarker(storage.MarkerAppend{ProducerID: producer, Marker: batch.Marker{Commit: commit, Identity: b.markers, HasIdentity: true}})
	must.Succeed(b.t, err)
	must.Succeed(b.t, ticket.WaitDurable(b.t.Context()))
	return ticket.Result().BaseOffset
}

// view is what consumers see: values by offset, and the offsets that read_committed shows.
type view struct {
	values    map[int64]string
	committed map[int64]bool
	end       int64
}

func (v view) equals(other view) bool {
	return maps.Equal(v.values, other.values) && maps.Equal(v.committed, other.committed) && v.end == other.end
}

// consume reads a log as Kafka's consumer does, which fetches a batch again that it cannot parse.
func consume(p *storage.Partition) (view, error) {
	bounds := p.Offsets()
	v := view{values: map[int64]string{}, committed: map[int64]bool{}, end: bounds.HighWatermark}
	for offset, stuck := bounds.LogStart, 0; offset < v.end; stuck++ {
		section, err := p.Read(offset, storage.ReadOptions{MaxBytes: 3000, AtLeastOneBatch: true})
		if err != nil || section == nil || stuck > 20 {
			return v, fmt.Errorf("read at offset %d: %w", offset, errors.Join(err, errors.New("no progress")))
		}
		data := make([]byte, section.Size())
		_, readErr := section.ReadAt(data, 0)
		end, err := section.End()
		aborted, abortedErr := p.AbortedIn(offset, end)
		section.Release()
		if err := errors.Join(readErr, err, abortedErr); err != nil {
			return v, err
		}
		if next := v.parse(data, offset, bounds.LastStable, aborted); next > offset {
			offset, stuck = next, 0
		}
	}
	return v, nil
}

func (v view) parse(data []byte, offset, stable int64, aborted []storage.AbortedTransaction) int64 {
	slices.SortFunc(aborted, func(a, b storage.AbortedTransaction) int { return int(a.FirstOffset - b.FirstOffset) })
	for aborting := map[int64]bool{}; ; {
		b, rest, err := batch.Next(data)
		if err != nil || !b.ValidCRC() {
			return offset
		}
		for ; len(aborted) > 0 && aborted[0].FirstOffset <= b.LastOffset(); aborted = aborted[1:] {
			aborting[aborted[0].ProducerID] = true
		}
		if marker, is, _ := b.Marker(nil); is && !marker.Commit {
			delete(aborting, b.ProducerID())
		}
		for record := range b.Records(nil, batch.SiteTool, 1<<20) {
			if at := b.BaseOffset() + int64(record.OffsetDelta); !b.Control() && at >= offset {
				v.values[at] = string(record.Value)
				if at < stable && !(b.Transactional() && aborting[b.ProducerID()]) {
					v.committed[at] = true
				}
			}
		}
		data, offset = rest, max(offset, b.LastOffset()+1)
	}
}

func mustConsume(t *testing.T, p *storage.Partition) view {
	t.Helper()
	v, err := consume(p)
	must.Succeed(t, err)
	return v
}

// walk lists the paths below a directory, those of directories with a slash at the end.
func walk(t *testing.T, fs vfs.FS, at string) (paths []string) {
	entries, err := open(t, fs, at).List()
	must.Succeed(t, err)
	for _, entry := range entries {
		if name := path.Join(at, entry.Name); entry.IsDir {
			paths = append(append(paths, name+"/"), walk(t, fs, name)...)
		} else {
			paths = append(paths, name)
		}
	}
	return paths
}

func find(t *testing.T, fs vfs.FS, at, suffix string) []string {
	return slices.DeleteFunc(walk(t, fs, at), func(name string) bool { return !strings.HasSuffix(name, suffix) })
}

func read(t *testing.T, fs vfs.FS, name string) []byte {
	t.Helper()
	data, err := vfs.ReadFile(open(t, fs, path.Dir(name)), path.Base(name), 1<<30)
	must.Succeed(t, err)
	return data
}

func rewrite(t *testing.T, fs vfs.FS, name string, change func([]byte) []byte) {
	t.Helper()
	must.Succeed(t, vfs.WriteFileAtomic(open(t, fs, path.Dir(name)), path.Base(name), change(read(t, fs, name))))
}

func remove(t *testing.T, fs vfs.FS, name string) {
	t.Helper()
	dir, isDir := strings.CutSuffix(name, "/")
	if !isDir {
		must.Succeed(t, open(t, fs, path.Dir(name)).Remove(path.Base(name)))
		return
	}
	for _, below := range slices.Backward(walk(t, fs, dir)) {
		remove(t, fs, below)
	}
	must.Succeed(t, open(t, fs, path.Dir(dir)).Rmdir(path.Base(dir)))
}

// place returns where a segment has the batch at an offset.
func place(t *testing.T, data []byte, offset int64) (from, to int) {
	t.Helper()
	for {
		b, _, err := batch.Next(data[from:])
		must.Succeed(t, err)
		if b.BaseOffset() == offset {
			return from, from + len(b)
		}
		from += len(b)
	}
}

func isDamage(err error) bool {
	return errors.As(err, new(*storage.CorruptionError)) || errors.Is(err, storage.ErrNoManifest)
}
