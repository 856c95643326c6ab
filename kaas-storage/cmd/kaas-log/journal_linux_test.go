package main

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
)

func journalingEngine(t *testing.T, root string) (*storage.Engine, *storage.Volume) {
	t.Helper()
	volume, err := storage.OpenVolume(openDisk(t, root), storage.VolumeOptions{ClusterID: "c", ID: "v"})
	must.Succeed(t, err)
	engine, err := storage.NewEngine(storage.Options{IdleAfter: 1 << 62, Journal: storage.JournalOptions{Always: true, FileBytes: 1}})
	must.Succeed(t, err)
	engine.EnableJournal("3-17")
	return engine, volume
}

// writeJournal leaves a volume as a killed broker does: partitions t/0 and t/1 are bound, and each
// of their two records is in a journal file of its own.
func writeJournal(t *testing.T) (root, dir string, files []string) {
	t.Helper()
	root = t.TempDir()
	engine, volume := journalingEngine(t, root)
	for _, path := range []string{"t/0", "t/1"} {
		must.Succeed(t, volume.FS().MkdirAll(path))
		partitionDir, err := volume.OpenDir(path)
		must.Succeed(t, err)
		must.Succeed(t, storage.InitPartition(partitionDir, 0))
		p, err := engine.Take(t.Context(), partitionDir, storage.TakeOptions{Volume: volume, Config: storage.DefaultConfig(), Path: path})
		must.Succeed(t, err)
		for _, value := range []string{"first of " + path, "second of " + path} {
			builder := batch.NewBuilder()
			builder.Add(1000, nil, []byte(value))
			b, err := builder.Build()
			must.Succeed(t, err)
			ticket, err := p.Append(b, storage.AppendOptions{})
			must.Succeed(t, err)
			must.Succeed(t, ticket.WaitDurable(t.Context()))
		}
	}
	must.Succeed(t, engine.Close())
	files, err := filepath.Glob(filepath.Join(root, storage.JournalDir, "*", "*.journal"))
	if err != nil || len(files) != 4 {
		t.Fatalf("journal files %v, %v", files, err)
	}
	return root, filepath.Dir(files[0]), files
}

func wantOutput(t *testing.T, wantCode int, args []string, texts ...string) (out string) {
	t.Helper()
	code, out, problems := call(args...)
	if code != wantCode {
		t.Errorf("%v: exit %d, want %d: %s%s", args, code, wantCode, out, problems)
	}
	for _, text := range texts {
		if !strings.Contains(out+problems, text) {
			t.Errorf("%v: %q is missing in\n%s%s", args, text, out, problems)
		}
	}
	return out
}

func TestDumpOfAJournal(t *testing.T) {
	root, dir, _ := writeJournal(t)
	wantOutput(t, exitOK, []string{"dump", dir, "--records"},
		"state         open", "entry at byte 0: partition t/0, epoch 1, end offset 1", "offset 1 to 1 at byte 30", "second of t/1")
	for _, flags := range [][]string{{"--partition", "t/0", "--from", "1"}, {"--from", "1", "--limit", "1"}} {
		out := wantOutput(t, exitOK, append([]string{"dump", dir, "--records"}, flags...), "second of t/0")
		if strings.Count(out, "entry at") != 1 {
			t.Errorf("%v shows more than one entry:\n%s", flags, out)
		}
	}
	partition := filepath.Join(root, "t/0")
	wantOutput(t, exitOK, []string{"dump", partition}, "bound to journal "+filepath.Base(dir), "may lack acknowledged records")
	wantOutput(t, exitFailed, []string{"dump", partition, "--partition", "t/0"}, "needs a journal")

	copied := filepath.Join(t.TempDir(), "copy")
	must.Succeed(t, errors.Join(os.Remove(filepath.Join(dir, "open")), os.Rename(dir, copied)))
	wantOutput(t, exitOK, []string{"dump", copied}, "state         fenced", "partition t/1")
}

func TestVerifyOfAJournal(t *testing.T) {
	root, dir, _ := writeJournal(t)
	wantOutput(t, exitOK, []string{"verify", root}, "1 journals, 0 damaged", "2 partitions, 0 damaged", "bound to journal "+filepath.Base(dir))
	var verdicts []verdict
	must.Succeed(t, json.Unmarshal([]byte(wantOutput(t, exitOK, []string{"verify", "--json", root})), &verdicts))
	if len(verdicts) != 3 || !verdicts[0].IsJournal || verdicts[1].BoundTo != filepath.Base(dir) {
		t.Errorf("verdicts %+v", verdicts)
	}
}

func TestVerifyOfADamagedJournal(t *testing.T) {
	flip := func(entry []byte) { entry[bytes.Index(entry, []byte(" of t/"))] ^= 1 }
	// resealed changes an entry and corrects its checksum, as a faulty writer would.
	resealed := func(change func(entry []byte)) func([]byte) {
		return func(entry []byte) {
			change(entry)
			body := entry[8 : 8+binary.BigEndian.Uint32(entry)]
			binary.BigEndian.PutUint32(entry[4:], crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli)))
		}
	}
	for name, c := range map[string]struct {
		file    int
		change  func(entry []byte)
		code    int
		says    string
		stopped int // partitions whose takeover would fail
	}{
		"torn last file": {3, func(entry []byte) { copy(entry[8+binary.BigEndian.Uint32(entry):], entry[:40]) }, exitOK, "the journal ends here", 0},
		"wrong bit":      {3, flip, exitBad, "invalid entry of t/", 0},
		"earlier file":   {1, flip, exitBad, "invalid entry of t/", 0},
		"batch checksum": {3, resealed(flip), exitBad, "checksum of the batch", 0},
		"epoch":          {3, resealed(func(entry []byte) { entry[12]++ }), exitBad, "leader epoch 1, the entry says 2", 0},
		"end offset":     {3, resealed(func(entry []byte) { entry[20]++ }), exitBad, "end at offset 2, the entry says 3", 1},
		"later version":  {3, resealed(func(entry []byte) { entry[8]++ }), exitBad, "later version", 2},
	} {
		t.Run(name, func(t *testing.T) {
			root, _, files := writeJournal(t)
			data, err := os.ReadFile(files[c.file])
			must.Succeed(t, err)
			data = append(data, make([]byte, 100)...)
			c.change(data)
			must.Succeed(t, os.WriteFile(files[c.file], data, 0o600))
			wantOutput(t, c.code, []string{"verify", root}, filepath.Base(files[c.file]), c.says, fmt.Sprintf("2 partitions, %d damaged", c.stopped))
		})
	}
}

func TestJournaledMirror(t *testing.T) {
	root := t.TempDir()
	engine, volume := journalingEngine(t, root)
	must.Succeed(t, volume.FS().MkdirAll("t/0"))
	dir, err := volume.OpenDir("t/0")
	must.Succeed(t, err)
	must.Succeed(t, storage.InitFollowingPartition(dir, 100))
	p, err := engine.Take(t.Context(), dir, storage.TakeOptions{Volume: volume, Config: storage.DefaultConfig(), Path: "t/0"})
	must.Succeed(t, err)
	builder := batch.NewBuilder()
	builder.BaseOffset, builder.LeaderEpoch = 5, 3
	builder.Add(1000, nil, nil)
	b, err := builder.Build()
	must.Succeed(t, err)
	ticket, _, err := p.AppendMirrored(b)
	must.Succeed(t, err)
	must.Succeed(t, ticket.WaitDurable(t.Context()))
	must.Succeed(t, engine.Close())
	wantOutput(t, exitOK, []string{"verify", root}, "1 journals, 0 damaged")
	wantOutput(t, exitOK, []string{"dump", "--all", filepath.Join(root, "t/0")}, "following", "offset 0 to 4", ", filler")
}

func TestVerifyNoticesALostJournal(t *testing.T) {
	root, dir, _ := writeJournal(t)
	must.Succeed(t, os.RemoveAll(dir))
	wantOutput(t, exitBad, []string{"verify", root}, "1 journals, 1 damaged", "2 partitions, 2 damaged", "was not trimmed")
	witnesses, err := filepath.Glob(filepath.Join(filepath.Dir(dir), "*.22222222*"))
	must.Succeed(t, err)
	must.Succeed(t, os.Remove(witnesses[0])) // as the sweeper does
	wantOutput(t, exitOK, []string{"verify", root}, "2 partitions, 0 damaged")
	must.Succeed(t, os.RemoveAll(filepath.Dir(dir)))
	wantOutput(t, exitBad, []string{"verify", root}, "2 partitions, 2 damaged", "is missing")
}

func TestVerifyTellsDamageFromATornEnd(t *testing.T) {
	root, _, files := writeJournal(t)
	data, err := os.ReadFile(files[3])
	must.Succeed(t, err)
	entry := data[:8+binary.BigEndian.Uint32(data)]
	data = append(bytes.Clone(entry), entry...)
	clear(data[:len(entry)])
	must.Succeed(t, os.WriteFile(files[3], data, 0o600))
	wantOutput(t, exitBad, []string{"verify", root}, "invalid entries, of unknown partitions")
}
