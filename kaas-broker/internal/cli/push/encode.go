package push

import (
	"bytes"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

const (
	// The largest size of a record's and a header's own fields.
	recordOverhead, headerOverhead = 32, 10
	// Compression can enlarge records by less than this fraction.
	expansion = 32
)

// outgoing is a batch for the target.
type outgoing struct {
	run
	batch batch.Batch
}

// encoder makes new batches of a chunk's records. They belong to no transaction, and have the
// records' timestamps as create times.
type encoder struct {
	producerID int64
	sequence   int32
	limits     *limits
	spanHoles  bool

	builder *batch.Builder
	run     run
	bytes   int
	done    []outgoing
}

func (e *encoder) encode(c *chunk) ([]outgoing, error) {
	maxBytes := int(min(e.limits.batchBytes.value, e.limits.recordBytes.value, 2*maxFetchBytes))
	limit := maxBytes - maxBytes/expansion - 2*batch.HeaderSize
	e.builder = batch.NewBuilder()
	e.builder.Grow(min(c.bytes, maxBytes))
	for r, err := range c.records {
		if err != nil {
			return nil, err
		}
		size := r.maxSize()
		if e.bytes+size > limit || r.offset != e.run.next && !e.spanHoles {
			if err := e.flush(); err != nil {
				return nil, err
			}
		}
		if codec := e.limits.compression(r); codec != batch.None {
			e.builder.Compression = codec
		}
		e.builder.Add(r.timestamp, r.Key, r.Value, r.Headers...)
		e.run.add(r.offset)
		e.bytes += size
	}
	err := e.flush()
	return e.done, err
}

// maxSize is the most that a record takes in an uncompressed batch.
func (r record) maxSize() int {
	size := recordOverhead + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += headerOverhead + len(h.Key) + len(h.Value)
	}
	return size
}

func (e *encoder) flush() error {
	if e.run.count == 0 {
		return nil
	}
	e.builder.ProducerID, e.builder.ProducerEpoch, e.builder.BaseSequence = e.producerID, producerEpoch, e.sequence
	b, err := e.builder.Build()
	if err != nil {
		return refusef("encode the records at offset %d: %w", e.run.first, err)
	}
	if b.Compression() != batch.None {
		b = bytes.Clone(b) // its capacity is the uncompressed size
	}
	e.done, e.sequence = append(e.done, outgoing{e.run, b}), addSequence(e.sequence, e.run.count)
	e.run, e.bytes = run{}, 0
	e.builder.Reset()
	return nil
}
