package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/printable"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const dumpHelp = `kaas-log dump DIR/PARTITION [flags]

Shows what a partition's directory holds: its claims, the manifest that counts
with the log start and the recovery point, leader epochs, producers, segments
and the batches in them. With --records every record, too; those of the
coordinator partitions (in __cluster/__coordinator) are JSON and shown as they are.

    kaas-log dump /var/lib/kaas/orders/6b1f…/0
    kaas-log dump /var/lib/kaas/__cluster/__coordinator/17 --records

It shows the batches that a read_committed consumer gets, up to the recovery
point, and says where the log may have more. That is safe beside a broker. With
--all it shows whatever the files hold: aborted and open transactions, deleted
and damaged batches, and the tail after the recovery point, which a crash can
still replace. What a broker appends or removes meanwhile may then be cut.

Given a journal's directory, it shows the journal's entries and their batches.
The segments of a partition that is bound to a journal may lack acknowledged
records, which are then only there.

    kaas-log dump /var/lib/kaas/__cluster.journal/3-17.K4… --partition orders/6b1f…/0

It makes no claim and writes nothing, so it works on a read-only mount.
`

// recordLimit bounds what the records of one batch may take in memory, in bytes.
const recordLimit = 256 << 20

// dumper writes one partition or journal.
type dumper struct {
	out       io.Writer
	records   bool
	all       bool
	from      int64
	limit     int
	partition string // the only one whose journal entries are shown
	shown     int    // batches
}

func dump(ctx context.Context, args []string, s streams) error {
	d := dumper{out: s.out}
	set := newFlags("dump", dumpHelp, s)
	set.BoolVar(&d.records, "records", false, "show records, too")
	set.BoolVar(&d.all, "all", false, "show uncommitted, deleted and damaged batches, too")
	set.Int64Var(&d.from, "from", 0, "`OFFSET` of the first record to be shown")
	set.IntVar(&d.limit, "limit", 0, "`COUNT` of batches to be shown; 0 means all")
	set.StringVar(&d.partition, "partition", "", "`PATH` of the only partition whose journal entries are shown")
	path, err := parse(set, args, "the directory of a partition or of a journal")
	if err != nil {
		return err
	}
	disk, err := openReadOnly(path)
	if err != nil {
		return err
	}
	defer disk.Close()
	dir, err := disk.OpenDir(".")
	if err != nil {
		return err
	}
	defer dir.Close()
	switch found, err := isJournal(dir, path); {
	case err != nil:
		return err
	case found:
		return d.journal(path, dir)
	case d.partition != "":
		return fmt.Errorf("--partition needs a journal, and %s is none", path)
	case d.all:
		return d.reportDamage(d.log(path, dir))
	}
	return d.reportDamage(d.committed(ctx, path, disk, dir))
}

const remedy = `"kaas-log verify" checks the whole log. Restore a backup, or discard the damaged records:
  in a broker's partition   with "kaas repair-partition TOPIC PARTITION"
  in a program's own log    by opening it with storage.WithRepair`

func (d *dumper) reportDamage(err error) error {
	if logdir.NeedsRepair(err) {
		fmt.Fprintln(d.out, "DAMAGED ", printable.Text(err.Error()))
		fmt.Fprintln(d.out, remedy)
		return errBad
	}
	return err
}

func (d *dumper) log(path string, dir vfs.Dir) error {
	inspection, err := logtool.Inspect(dir)
	if err != nil {
		return err
	}
	d.summary(path, inspection)
	return d.batches(inspection)
}

func (d *dumper) linef(name, format string, values ...any) {
	fmt.Fprintf(d.out, "%-14s%s\n", name, printable.Text(fmt.Sprintf(format, values...)))
}

func (d *dumper) limitReached() bool { return d.limit > 0 && d.shown >= d.limit }

func (d *dumper) summary(path string, i *logtool.Inspection) {
	line := d.linef
	line("partition", "%s", path)
	line("claims", "%s", orNone(strings.Join(i.Claims, " ")))
	if i.MovedTo != "" {
		line("moved to", "volume %s: what is here is what it left", i.MovedTo)
	}
	line("manifest", "%s", i.Manifest)
	if i.Journal != "" {
		line("", "%s", boundNote(i.Journal))
	}
	switch m := i.Mirror; {
	case m == nil:
	case m.Promoted:
		line("mirror", "promoted at offset %d", m.End)
	case m.Sealed:
		line("mirror", "stopped at offset %d by a divergence, a repair or an unfinished promotion", m.End)
	default:
		line("mirror", "following; last caught up or empty at %s", timeOf(m.CaughtUp.UnixMilli()))
	}
	line("log start", "%d", i.LogStart)
	if r := i.Remote; r != nil {
		line("local start", "%d; earlier records are only in the remote store", max(r.LocalStart, i.LogStart))
		for _, run := range r.Runs {
			line("remote run", "%016x, offsets %d to %d, %d bytes", run.ID, run.First, run.End-1, run.Bytes)
		}
	}
	line("recovery", "offset %d, byte %d of %s", i.Recovery.Offset, i.Recovery.Bytes, orNone(i.Recovery.Segment))
	var epochs []string
	for _, e := range i.LeaderEpochs {
		epochs = append(epochs, fmt.Sprintf("%d from offset %d", e.Epoch, e.First))
	}
	line("leader epochs", "%s", orNone(strings.Join(epochs, ", ")))
	for _, p := range i.Producers {
		line("producer", "%d epoch %d, last sequence %d at offset %d, seen %s", p.ID, p.Epoch, p.LastSequence, p.LastOffset, timeOf(p.LastSeen))
		if p.TransactionStart >= 0 {
			line("", "in a transaction from offset %d", p.TransactionStart)
		}
	}
	for _, name := range i.Garbage {
		line("garbage", "%s", name)
	}
}

func (d *dumper) batches(i *logtool.Inspection) error {
	for number, s := range i.Segments {
		if s.End >= 0 && s.End <= d.from {
			continue
		}
		d.segment(s)
		for placed, err := range i.Batches(number) {
			if corrupt := (*storage.CorruptionError)(nil); errors.As(err, &corrupt) {
				fmt.Fprintf(d.out, "  at byte %d: %s\n", placed.Position, printable.Text(corrupt.Cause))
				break
			}
			if err != nil {
				return err
			}
			if placed.Batch.LastOffset() < d.from {
				continue
			}
			if d.limitReached() {
				return nil
			}
			d.batch(placed)
		}
	}
	return nil
}

func (d *dumper) segment(s logtool.SegmentInfo) {
	fmt.Fprintf(d.out, "\nsegment %s, epoch %d, %d bytes of %d\n", printable.Text(s.Name), s.Epoch, s.Valid, s.Bytes)
}

func (d *dumper) batch(placed logtool.PlacedBatch) {
	d.shown++
	b := placed.Batch
	text := fmt.Sprintf("  offset %d to %d at byte %d: %d bytes, %d records, epoch %d, %v", b.BaseOffset(), b.LastOffset(), placed.Position, len(b), b.Count(),
		b.LeaderEpoch(), b.Compression())
	if b.ProducerID() >= 0 {
		text += fmt.Sprintf(", producer %d epoch %d sequence %d", b.ProducerID(), b.ProducerEpoch(), b.BaseSequence())
	}
	if b.Transactional() {
		text += ", transactional"
	}
	if b.Control() {
		text += ", control"
	}
	if b.Filler() {
		text += ", filler"
	}
	if !b.ValidCRC() {
		text += ", CHECKSUM IS WRONG"
	}
	fmt.Fprintln(d.out, text)
	if !d.records {
		return
	}
	for r, err := range b.Records(nil, batch.SiteTool, recordLimit) {
		if err != nil {
			fmt.Fprintf(d.out, "    cannot be decoded: %v\n", err)
			return
		}
		d.record(b, r)
	}
}

func (d *dumper) record(b batch.Batch, r batch.Record) {
	offset := b.BaseOffset() + int64(r.OffsetDelta)
	if offset < d.from {
		return
	}
	at := timeOf(b.BaseTimestamp() + r.TimestampDelta)
	if b.AppendTime() {
		at = timeOf(b.MaxTimestamp())
	}
	if b.Control() {
		fmt.Fprintf(d.out, "    %d  %s  %s\n", offset, at, marker(r.Key))
		return
	}
	fmt.Fprintf(d.out, "    %d  %s  %s  %s", offset, at, readable(r.Key), readable(r.Value))
	for _, h := range r.Headers {
		fmt.Fprintf(d.out, "  %s=%s", readable([]byte(h.Key)), readable(h.Value))
	}
	fmt.Fprintln(d.out)
}

// marker reads the key of a control record (Kafka's ControlRecordType): version and type as int16.
func marker(key []byte) string {
	if len(key) >= 4 {
		switch {
		case key[2] == 0 && key[3] == 0:
			return "transaction marker: abort"
		case key[2] == 0 && key[3] == 1:
			return "transaction marker: commit"
		}
	}
	return "control record " + readable(key)
}

// readable shows text as it is, so that JSON stays JSON, and everything else quoted.
func readable(b []byte) string {
	switch {
	case b == nil:
		return "null"
	case len(b) == 0:
		return `""`
	case utf8.Valid(b) && !strings.ContainsFunc(string(b), func(r rune) bool { return !unicode.IsPrint(r) }):
		return string(b)
	}
	return strconv.QuoteToASCII(string(b))
}

func timeOf(ms int64) string {
	if ms < 0 {
		return "no time"
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")
}

func orNone(text string) string {
	if text == "" {
		return "none"
	}
	return text
}
