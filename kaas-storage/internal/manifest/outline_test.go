package manifest

import (
	"bytes"
	"errors"
	"reflect"
	"runtime"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func crowded(t *testing.T, count int64) (file []byte) {
	m := &Manifest{Epoch: 1, LogID: "j", Modified: map[string]int64{"producers": 1}}
	for id := range count {
		m.Producers = append(m.Producers, producers.Producer{ID: id, LastSeen: 1 << 40, Batches: make([]producers.BatchMark, 2)})
	}
	file, err := m.Encode()
	must.Succeed(t, err)
	return file
}

func dirWith(t *testing.T, file []byte) vfs.Dir {
	dir, err := vfs.NewMem(0).OpenDir(".")
	must.Succeed(t, err)
	t.Cleanup(func() { dir.Close() })
	must.Succeed(t, vfs.WriteFileAtomic(dir, logdir.ManifestName(1), file))
	return dir
}

func TestOutlineIsTheManifestWithoutProducers(t *testing.T) {
	for _, count := range []int64{0, 1, 100_000} {
		dir := dirWith(t, crowded(t, count))
		want, err := Read(dir, 1)
		must.Succeed(t, err)
		want.Producers = nil

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got, err := ReadOutline(dir, 1)
		runtime.ReadMemStats(&after)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%d producers: got %+v, %v; want %+v", count, got, err, want)
		}
		if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 4<<20 {
			t.Errorf("%d producers take %d bytes", count, allocated)
		}
	}
}

func TestOutlineHasTheErrorsOfRead(t *testing.T) {
	file := crowded(t, 3000)
	replaced := func(old, text string) []byte { return bytes.Replace(file, []byte(old), []byte(text), 1) }
	for name, damaged := range map[string][]byte{
		"a wrong producer": replaced(`"id":2000`, `"id":2001`),
		"a wrong log id":   replaced(`"logId":"j"`, `"logId":"k"`),
		"a wrong bracket":  replaced(`"batches":[`, `"batches":{`),
		"no body":          replaced(`"body"`, `"bode"`),
		"no producers":     replaced(`"producers":[`, `"producerz":[`),
		"cut short":        file[:len(file)-100],
		"zeros":            make([]byte, len(file)),
	} {
		if _, err := ReadOutline(dirWith(t, damaged), 1); !errors.As(err, new(*logdir.CorruptionError)) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := ReadOutline(dirWith(t, replaced(`"version":`, `"version":9`)), 1); !errors.Is(err, logdir.ErrFutureVersion) {
		t.Errorf("a later version: %v", err)
	}
}
