package damage

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

var partitions = []string{"a", "b", "idle"}

// traffic is plain records, some too large for the journal, and transactions of two producers.
func (b *broker) traffic(steps int, logs ...*storage.Partition) {
	for range steps {
		p := logs[b.random.IntN(len(logs))]
		switch kind := b.random.IntN(20); {
		case kind < 8:
			b.produce(p, int64(kind%2), 200)
		case kind < 12:
			b.end(p, int64(kind%2), kind < 10)
		case kind == 12:
			b.produce(p, -1, 5000)
		default:
			b.produce(p, -1, 300)
		}
	}
	for _, p := range logs {
		b.end(p, 0, true)
		b.end(p, 1, false)
	}
}

// history leaves compacted files, segments of two epochs, and a tail that is partly journaled.
func history(t *testing.T, buffer int64) (*broker, []*storage.Partition) {
	b := newBufferingBroker(t, newDisk(), true, buffer)
	b.config.SegmentBytes, b.config.Compact = 12<<10, true
	a := b.create("a")
	b.traffic(60, a)
	must.Succeed(t, a.Compact(t.Context()))
	b.traffic(50, a)
	_, err := a.DeleteRecords(t.Context(), 3)
	must.Succeed(t, err)
	must.Succeed(t, a.Handover(t.Context()))
	b.config.Compact = false
	logs := []*storage.Partition{b.mustTake("a"), b.create("b"), b.create("idle")}
	b.traffic(40, logs[0])
	_, err = logs[0].DeleteRecords(t.Context(), 4) // a checkpoint
	must.Succeed(t, err)
	b.traffic(90, logs[:2]...)
	return b, logs
}

// harms change the bytes of a file, up to the zeros at its end.
var harms = map[string]func(data []byte, used int, r *rand.Rand) []byte{
	"emptied":   func([]byte, int, *rand.Rand) []byte { return nil },
	"cut short": func(data []byte, used int, r *rand.Rand) []byte { return data[:r.IntN(used)] },
	"zeroed page": func(data []byte, used int, r *rand.Rand) []byte {
		from := r.IntN(used) &^ 4095
		clear(data[from:min(from+4096, len(data))])
		return data
	},
	"wrong bit": func(data []byte, used int, r *rand.Rand) []byte {
		data[r.IntN(used)] ^= 1 << r.IntN(8)
		return data
	},
}

func TestMatrix(t *testing.T) {
	seeds, _ := strconv.Atoi(cmp.Or(os.Getenv("KAAS_SEEDS"), "1"))
	const bufferedKill = "kill with buffers"
	buffers := map[string]int64{"clean stop": 8 << 10, bufferedKill: defaultBuffer}
	for stop, survives := range map[string]faultfs.Choice{"clean stop": nil, "kill": faultfs.SurviveAll, bufferedKill: faultfs.SurviveAll, "power cut": faultfs.SurviveNone} {
		var image *faultfs.Crash
		want := map[string]view{}
		synctest.Test(t, func(t *testing.T) {
			b, logs := history(t, buffers[stop])
			for _, p := range logs {
				if want[p.Label()] = mustConsume(t, p); survives == nil {
					must.Succeed(t, p.Handover(t.Context()))
				}
			}
			if survives == nil {
				survives = faultfs.SurviveAll
			}
			image = b.stop(survives)
		})
		for number, name := range walk(t, image, ".") {
			if testtier.Short() && (number+len(stop))%8 != 0 {
				continue
			}
			if strings.HasPrefix(name, ".kaas") || slices.Contains(partitions, strings.TrimSuffix(name, "/")) {
				continue // the broker's matrix has these
			}
			cell := func(harm string, seed int, change func(*testing.T, vfs.FS)) {
				t.Run(fmt.Sprintf("%s, %s, %s, %d", stop, strings.ReplaceAll(name, "/", " "), harm, seed), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						disk := image.PowerCut(faultfs.SurviveAll)
						change(t, disk)
						detectable := harm == "wrong bit" || stop == bufferedKill && strings.HasSuffix(name, ".journal")
						judge(newBroker(t, disk, true), want, !detectable && looksLikeACrash(t, image, name, harm))
					})
				})
			}
			cell("deleted", 0, func(t *testing.T, disk vfs.FS) { remove(t, disk, name) })
			for harm, change := range harms {
				for seed := 0; seed < seeds && !strings.HasSuffix(name, "/") && len(read(t, image, name)) > 0 && (seed == 0 || harm != "emptied"); seed++ {
					r := rand.New(rand.NewPCG(uint64(seed), uint64(number)))
					cell(harm, seed, func(t *testing.T, disk vfs.FS) {
						rewrite(t, disk, name, func(data []byte) []byte { return change(data, max(len(bytes.TrimRight(data, "\x00")), 1), r) })
					})
				}
			}
		}
	}
}

// looksLikeACrash is the list of docs/concepts/guarantees.md: bytes that are missing or zero after a
// recovery point, or at the end of the last file of a journal.
func looksLikeACrash(t *testing.T, image vfs.FS, name, harm string) bool {
	if strings.HasSuffix(name, ".journal") {
		files := find(t, image, path.Dir(name), ".journal")
		return name == files[len(files)-1] && harm != "deleted" && harm != "emptied"
	}
	if !strings.HasSuffix(name, ".log") {
		return false
	}
	inspection, err := logtool.Inspect(open(t, image, path.Dir(name)))
	must.Succeed(t, err)
	for _, s := range inspection.Segments {
		if s.Name == path.Base(name) {
			return s.Base >= inspection.Recovery.Offset || s.Name == inspection.Recovery.Segment && inspection.Journal != ""
		}
	}
	return false
}

// judge requires each partition to be whole, or to name its damage, and then to be repairable.
func judge(b *broker, want map[string]view, mayBeSilent bool) {
	t := b.t
	for _, name := range partitions {
		verified, planned := b.verify(name), b.plan(name)
		p, err := b.take(name)
		var got view
		if err == nil {
			if got, err = consume(p); isDamage(err) && p.Damage() == nil {
				t.Errorf("%s: the partition does not remember %v", name, err)
			}
			p.Abandon()
		} else if !isDamage(err) || len(verified) == 0 {
			t.Fatalf("%s: the takeover gives %v, and a verification %q", name, err, verified)
		}
		switch whole := err == nil && got.equals(want[name]); {
		case whole && len(planned.Findings) == 0:
			continue
		case p != nil && mayBeSilent && got.end < want[name].end:
			continue
		case !whole && (len(verified) == 0 || len(planned.Findings) == 0):
			t.Fatalf("%s: %v; the log ends at %d of %d, a verification finds %q and a repair %v", name, err, got.end, want[name].end, verified, planned.Findings)
		case !whole && !isDamage(err) && !strings.Contains(verified[0], "offset"):
			t.Errorf("%s: a consumer gets %v; a verification finds %q", name, err, verified) // only a wrong offset passes a client's checks
		}
		planned = b.plan(name)
		p = b.repair(name)
		if a, b := asJSON(t, planned), asJSON(t, p.Repaired()); a != b {
			t.Errorf("%s: planned %s, done %s", name, a, b)
		}
		judgeRepair(b, p, want[name], mayBeSilent)
	}
}

func asJSON(t *testing.T, value any) string {
	text, err := json.Marshal(value)
	must.Succeed(t, err)
	return string(text)
}

func judgeRepair(b *broker, p *storage.Partition, want view, mayBeSilent bool) {
	t, name, report := b.t, p.Label(), p.Repaired()
	t.Helper()
	got := mustConsume(t, p)
	lost := func(offset int64) bool {
		return slices.ContainsFunc(report.Lost, func(r storage.OffsetRange) bool { return offset >= r.First && offset <= r.Last })
	}
	last := int64(-1)
	for offset, value := range got.values {
		if last = max(last, offset); value != want.values[offset] && offset > 4 || got.committed[offset] && !want.committed[offset] && offset > 4 {
			t.Errorf("%s: offset %d has changed; %+v", name, offset, report)
		}
	}
	for offset := range want.values {
		_, kept := got.values[offset]
		aborted := slices.ContainsFunc(report.Aborted, func(a storage.AbortedTransaction) bool { return offset >= a.FirstOffset && offset < a.LastOffset })
		switch {
		case !kept && !lost(offset) && !((report.EndUnknown || mayBeSilent) && offset > last), kept && lost(offset):
			t.Errorf("%s: offset %d is kept: %t; %+v", name, offset, kept, report)
		case kept && want.committed[offset] && !got.committed[offset] && !aborted && offset < p.Offsets().LastStable:
			t.Errorf("%s: offset %d is not committed any more; %+v", name, offset, report)
		}
	}
	if next := b.produce(p, -1, 10); next != report.NextOffset || next < want.end && !mayBeSilent {
		t.Errorf("%s: the next offset is %d, the log ended at %d; %+v", name, next, want.end, report)
	}
	for _, saved := range report.Saved {
		if _, err := open(t, b.fs, name).Stat(saved); err != nil && !strings.HasPrefix(saved, "manifest") {
			t.Error(err)
		}
	}
	got = mustConsume(t, p)
	after := newBroker(t, b.stop(faultfs.SurviveNone), true)
	if verified, planned := after.verify(name), after.plan(name); len(verified)+len(planned.Findings) > 0 {
		t.Errorf("%s: after the repair, a verification finds %q and a repair %v", name, verified, planned.Findings)
	}
	if !mustConsume(t, after.mustTake(name)).equals(got) {
		t.Errorf("%s: a power cut changes the repaired log", name)
	}
}
