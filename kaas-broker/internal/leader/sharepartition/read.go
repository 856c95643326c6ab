package sharepartition

import (
	"io"
	"os"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// scanBytes is the size of a read of batch headers. It covers several batches of a typical
	// producer, because a call to a file server costs more than the copy.
	scanBytes = 64 << 10
	// maxUnacquiredBytes is the longest run of batches without an acquired record in a response.
	// Unfinished records can be far apart.
	maxUnacquiredBytes = 64 << 10
	// The log verifies all of a section, so a read asks for little more than MaxRecords needs.
	// minSectionBytes is the least, and firstSectionBytes is for records of unknown size.
	minSectionBytes   = 64 << 10
	firstSectionBytes = 1 << 20
)

// Records are the whole batches that contain acquired records. They are a protocol.Section, and must
// be released.
type Records struct {
	// Acquired lists the locked records. The client ignores the others.
	Acquired []share.Range

	section  *storage.Section
	from, to int64
}

// Size is the length of the batches in bytes.
func (r *Records) Size() int64 { return r.to - r.from }

// ReadAt implements io.ReaderAt.
func (r *Records) ReadAt(p []byte, offset int64) (int, error) {
	return io.NewSectionReader(r.section, r.from, r.Size()).ReadAt(p, offset)
}

// File is storage.Section.File.
func (r *Records) File() (file *os.File, offset int64, ok bool) {
	file, offset, ok = r.section.File()
	return file, offset + r.from, ok
}

// Release frees the batches. The records stay locked.
func (r *Records) Release() { r.section.Release() }

// read offers the batches of one section to the selection. It returns those that the selection has
// taken, if any, even with an error.
func (p *Partition) read(chosen *selection, f *Fetch, committed bool) (records *Records, err error) {
	size := min(f.MaxBytes, max(minSectionBytes, 2*p.recordBytes*chosen.records))
	if p.recordBytes == 0 {
		size = min(f.MaxBytes, firstSectionBytes)
	}
	section, err := p.source.Log.Read(chosen.next(), storage.ReadOptions{
		MaxBytes: int(size), AtLeastOneBatch: !f.acquired, NoPartialFirstBatch: true, Committed: committed, Pinned: f.pinned,
		Loads: f.Loads,
	})
	if section == nil {
		return nil, err
	}
	var aborted []storage.AbortedTransaction
	if committed {
		aborted, err = section.Aborted()
	}
	if err == nil {
		records, err = p.scan(section, chosen, byProducer(aborted))
	}
	if records == nil {
		section.Release()
	}
	return records, err
}

func (p *Partition) scan(section *storage.Section, chosen *selection, aborted abortedTransactions) (records *Records, err error) {
	buffer := p.manager.buffers.Get().(*[scanBytes]byte)
	defer p.manager.buffers.Put(buffer)
	count := int64(0)
	err = p.source.Log.ScanHeaders(section, buffer[:], func(header batch.Batch, position, size int64) bool {
		deliverable := !header.Control() && header.Count() > 0 && !aborted.contain(header)
		taken, more := chosen.offer(header.BaseOffset(), header.LastOffset(), deliverable)
		if taken {
			if records == nil {
				records = &Records{section: section, from: position}
			}
			records.to, records.Acquired = position+size, chosen.acquired
			count += int64(header.Count())
			p.recordBytes = records.Size() / count
		}
		return more && (records == nil || position+size-records.to <= maxUnacquiredBytes)
	})
	return records, err
}

// abortedTransactions has each producer's aborted transactions in the order of the log.
type abortedTransactions map[int64][]storage.AbortedTransaction

func byProducer(list []storage.AbortedTransaction) abortedTransactions {
	aborted := abortedTransactions{}
	for _, t := range list {
		aborted[t.ProducerID] = append(aborted[t.ProducerID], t)
	}
	return aborted
}

// contain must be given the batches in ascending order.
func (a abortedTransactions) contain(header batch.Batch) bool {
	id, offset := header.ProducerID(), header.BaseOffset()
	for ; header.Transactional() && len(a[id]) > 0; a[id] = a[id][1:] {
		if t := a[id][0]; t.LastOffset >= offset {
			return t.FirstOffset <= offset
		}
	}
	return false
}
