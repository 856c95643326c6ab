package operations

import (
	"context"
	"encoding/binary"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// damage includes the repair, because no rule can be checked while a partition is unreadable.
func (w *world) damage(ctx context.Context, l model.Line) outcome {
	topic, index, offset := l.Args[0], int32(l.Number(1)), int64(l.Number(2))
	w.whileStopped(func() {
		segments := path.Join("*", uuid.UUID(w.here.ids[topic]).String(), l.Args[1]+"*", "*.log") // a move adds a suffix
		for _, volume := range w.here.volumes {
			fsys := w.here.Volume(volume).Direct
			walk(fsys, ".", 4, func(name string, _ vfs.Entry) {
				if matches, _ := path.Match(segments, name); matches {
					w.inDir(fsys, name, func(dir vfs.Dir, base string) error { return corruptBatch(dir, base, offset) })
				}
			})
		}
	})
	w.wait(10 * time.Second)
	c := w.here.client(model.Admin)
	if leader, err := c.leader(topic, index)(); err == nil { // a consumer lets the broker find the damage
		p := &model.PartitionView{Leader: int(leader), Start: offset, Fetched: map[int64]model.Response{}}
		if records, err := (&observer{site: w.here, client: c}).read(topic, index, p, 0); err == nil && l.Has("commit") {
			return outcome{err: &failure{"outcome", "success", fmt.Sprint("a read of the damaged record returns ", records)}}
		}
	}
	w.wait(5 * time.Second)
	if l.Has("commit") && w.execute(ctx, model.Line{Actor: model.Admin, Verb: "end", Args: []string{l.Value("commit"), "commit"}}, false).err == nil {
		return outcome{err: &failure{"outcome", "success", "a transaction was committed after one of its records was found damaged"}}
	}
	for _, user := range append([]string{model.Admin}, model.Users...) { // the lost batch may have had their last sequence number
		delete(w.here.producers, user)
	}
	if topic == "__coordinator" { // alone, that name means the coordinator partitions
		topic = "topic:" + topic
	}
	o := w.run(ctx, w.here, model.Admin, "", "repair-partition", "--", topic, l.Args[1])
	if o.err == nil && !reportsLoss(o.output, offset) {
		o.err = &failure{"outcome", "output", "it does not name the lost offset:\n" + o.output}
	}
	return o
}

// reportsLoss accepts a range, which includes the gaps that compaction has left beside the record.
func reportsLoss(report string, offset int64) bool {
	for row := range strings.Lines(report) {
		var first, last int64
		if _, err := fmt.Sscanf(row, "Lost offsets: %d to %d", &first, &last); err == nil && first <= offset && offset <= last {
			return true
		}
	}
	return false
}

// corruptBatch replaces the segment, so that the snapshots and clones that link to it stay sound.
func corruptBatch(dir vfs.Dir, segment string, offset int64) error {
	const prefix = 12 // the base offset and the length
	data, err := vfs.ReadFile(dir, segment, 1<<26)
	for rest := data; len(rest) > prefix; {
		size := min(prefix+int(binary.BigEndian.Uint32(rest[8:])), len(rest))
		if size > prefix && int64(binary.BigEndian.Uint64(rest)) == offset {
			rest[size-1] ^= 1
			return vfs.WriteFileAtomic(dir, segment, data)
		}
		rest = rest[size:]
	}
	return err
}
