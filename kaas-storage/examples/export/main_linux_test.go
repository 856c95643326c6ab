package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// snapshot writes the topic "orders", and returns the directory of a snapshot of it. Each partition
// has an aborted transaction, a committed one, and with three producers an open one.
func snapshot(t *testing.T, producers int64) string {
	root := t.TempDir()
	disk, err := vfs.OS(root)
	must.Succeed(t, err)
	defer disk.Close()
	topic := topicdir.Topic{Name: "orders", ID: uuid.UUID{1}}
	for partition, value := range [][]byte{[]byte("<two>\napples"), {0xff, 0}} {
		path := topicdir.PartitionPath(topic, int32(partition), 0)
		log, err := storage.OpenLog(t.Context(), disk, path)
		must.Succeed(t, err)
		p := log.Partition()
		for producer := range producers {
			builder := batch.NewBuilder()
			builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence, builder.Transactional = producer, 0, 0, true
			builder.Compression = batch.Gzip
			builder.Add(1000, nil, value, batch.Header{Key: "h", Value: []byte{}})
			b, err := builder.Build()
			must.Succeed(t, err)
			verified, _ := p.Verify(producer, 0)
			ticket, err := p.Append(b, storage.AppendOptions{Verified: verified})
			if err == nil && producer < 2 {
				ticket, err = p.AppendMarker(storage.MarkerAppend{ProducerID: producer, Marker: batch.Marker{Commit: producer == 1}})
			}
			must.Succeed(t, err)
			must.Succeed(t, ticket.WaitDurable(t.Context()))
		}
		must.Succeed(t, errors.Join(log.Snapshot(t.Context(), "monday/"+path), log.Close(t.Context())))
	}
	return filepath.Join(root, "monday")
}

// readOnlyMount skips the test unless it may mount.
func readOnlyMount(t *testing.T, dir string) string {
	point := t.TempDir()
	if err := syscall.Mount(dir, point, "", syscall.MS_BIND, ""); err != nil {
		t.Skipf("mount: %v", err)
	}
	t.Cleanup(func() { must.Succeed(t, syscall.Unmount(point, 0)) })
	must.Succeed(t, syscall.Mount("", point, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY, ""))
	return point
}

func TestExport(t *testing.T) {
	const want = `{"partition":0,"offset":2,"timestamp":1000,"key":null,"value":"<two>\napples","headers":[{"key":"h","value":""}]}
{"partition":1,"offset":2,"timestamp":1000,"key":null,"value":{"base64":"/wA="},"headers":[{"key":"h","value":""}]}
`
	dir := snapshot(t, 2)
	exports := func(t *testing.T, dir string) {
		var out, warnings strings.Builder
		must.Succeed(t, run(t.Context(), "orders", "", []string{dir}, &out, &warnings))
		if out.String() != want {
			t.Errorf("printed\n%s%s", &out, &warnings)
		}
	}
	exports(t, dir)
	var partial strings.Builder
	err := run(t.Context(), "orders", "", []string{snapshot(t, 3)}, &partial, io.Discard)
	if !errors.Is(err, errIncomplete) || strings.Count(err.Error(), "from offset 4") != 2 || partial.String() != want {
		t.Errorf("with open transactions: %v, after\n%s", err, &partial)
	}
	t.Run("read-only mount", func(t *testing.T) { exports(t, readOnlyMount(t, dir)) })
	if err := run(t.Context(), "odrers", "", []string{dir}, io.Discard, io.Discard); err == nil || !strings.Contains(err.Error(), "not found") {
		t.Errorf("a misspelled topic: %v", err)
	}
}

func TestMissingPartitionsAreReported(t *testing.T) {
	const unknown = "later partitions may be missing"
	list := func(partitions string) string {
		return `{"topics":[{"id":"` + uuid.UUID{2}.String() + `","partitions":[{}]},{"id":"` + uuid.UUID{1}.String() + `","partitions":[` + partitions + `]}]}`
	}
	for name, c := range map[string]struct {
		assignment, removed string
		lines               int
		err, warning        string
	}{
		"complete":             {assignment: list("{},{}"), lines: 2},
		"the last":             {assignment: list("{},{}"), removed: "1", lines: 1, err: "partition 1 is missing"},
		"the first":            {assignment: list("{},{}"), removed: "0", lines: 1, err: "partition 0 is missing"},
		"an older assignment":  {assignment: list("{}"), lines: 2},
		"no cluster directory": {removed: "1", lines: 1, warning: unknown},
		"a damaged assignment": {assignment: "{", lines: 2, warning: unknown},
	} {
		dir := snapshot(t, 2)
		if c.assignment != "" {
			must.Succeed(t, os.Mkdir(filepath.Join(dir, "__cluster"), 0o700))
			must.Succeed(t, os.WriteFile(filepath.Join(dir, "__cluster/assignment.00000009.json"), []byte(list("{},{},{}")), 0o600))
			must.Succeed(t, os.WriteFile(filepath.Join(dir, "__cluster/assignment.0000000a.json"), []byte(c.assignment), 0o600))
		}
		if c.removed != "" {
			must.Succeed(t, os.RemoveAll(filepath.Join(dir, "orders", uuid.UUID{1}.String(), c.removed)))
		}
		var out, warnings strings.Builder
		err := run(t.Context(), "orders", "", []string{dir}, &out, &warnings)
		if strings.Count(out.String(), "\n") != c.lines || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) ||
			strings.Contains(warnings.String(), unknown) != (c.warning != "") {
			t.Errorf("%s: %v, after\n%s%s", name, err, &out, &warnings)
		}
	}
}

func TestExportOfAnOpenLogFails(t *testing.T) {
	root := t.TempDir()
	disk, err := vfs.OS(root)
	must.Succeed(t, err)
	defer disk.Close()
	synctest.Test(t, func(t *testing.T) { // no time passes, so there is no checkpoint
		log, err := storage.OpenLog(t.Context(), disk, topicdir.PartitionPath(topicdir.Topic{Name: "orders", ID: uuid.UUID{1}}, 0, 0))
		must.Succeed(t, err)
		defer log.Close(t.Context())
		_, err = log.Append(t.Context(), storage.Record{})
		must.Succeed(t, err)
		if err := run(t.Context(), "orders", "", []string{root}, io.Discard, io.Discard); !errors.Is(err, errIncomplete) {
			t.Errorf("got %v", err)
		}
	})
}

func TestExportOfATopicNamedLikeTheInventory(t *testing.T) {
	const name = "inventory.json"
	dir := snapshot(t, 2)
	must.Succeed(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	must.Succeed(t, os.Rename(filepath.Join(dir, "orders"), filepath.Join(dir, topicdir.EscapeInSnapshot(name))))
	var out strings.Builder
	if err := run(t.Context(), name, "", []string{dir}, &out, io.Discard); err != nil || strings.Count(out.String(), "\n") != 2 {
		t.Errorf("%v, after\n%s", err, &out)
	}
}
