package filesystems

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const staleSizeRemedy = "write-back cache"

// Another program reads the files on the mount of the next leader, and then they grow.
func TestStaleCache(t *testing.T) {
	for _, m := range []struct {
		fileSystem, name string
		env              []string
		// Without fallocate, the kernel reads at most one request past the size that it keeps.
		refused bool
		nightly []string // subtests
	}{
		{"passthrough", "write-back", []string{"MOUNT_OPTIONS=-o writeback"}, true, nil},
		{"passthrough", "write-back with fallocate", []string{"MOUNT_OPTIONS=-o writeback", "VOLUME_OPTIONS=-DHAVE_FALLOCATE"}, false, []string{"long tail", "check-storage"}},
		{"gluster", "defaults", nil, false, []string{"short tail", "long tail"}},
		{"gluster", "write-back", []string{"MOUNT_OPTIONS=--kernel-writeback-cache=on"}, false, []string{"short tail", "long tail", "check-storage"}},
		{"moosefs", "defaults", nil, false, nil},
		{"ceph", "defaults", nil, false, nil},
	} {
		t.Run(m.fileSystem+" "+m.name, func(t *testing.T) {
			chosen(t, m.fileSystem)
			f := startFileSystem(t, m.fileSystem, 2, m.env...)
			run := func(name string, test func(t *testing.T)) {
				t.Run(name, func(t *testing.T) {
					if slices.Contains(m.nightly, name) {
						testtier.Nightly(t)
					}
					test(t)
				})
			}
			run("files", func(t *testing.T) { readGrownFiles(t, f, m.refused) })
			run("short tail", func(t *testing.T) { restartOnStaleMount(t, f, 100, false) })
			run("long tail", func(t *testing.T) { restartOnStaleMount(t, f, 200_000, m.refused) })
			run("check-storage", func(t *testing.T) {
				result := harness.Command{Program: harness.Binary(t), Arguments: []string{
					"check-storage", f.root(1), "--second-mount", f.root(2), "--freeze", "4s",
				}}.Try(t)
				if result.Status != map[bool]int{true: 1}[m.refused] || strings.Contains(result.Output, staleSizeRemedy) != m.refused {
					t.Errorf("status %d\n%s%s", result.Status, result.Output, result.Errors)
				}
			})
		})
	}
}

// An extended attribute gives an empty file a block, which is no sign of an old size.
func TestEmptyFileWithABlock(t *testing.T) {
	chosen(t, "passthrough")
	f := startFileSystem(t, "passthrough", 1)
	source := filepath.Join(f.dir, "state", "source", "empty")
	writeSynced(t, source, nil, 0)
	harness.Command{Program: "python3", Arguments: []string{"-c", "import os, sys; os.setxattr(sys.argv[1], 'user.a', bytes(2000))", source}}.Run(t)
	if got, err := vfs.ReadFile(openRoot(t, f.root(1)), "empty", 1); err != nil || len(got) > 0 {
		t.Errorf("read %q: %v", got, err)
	}
}

func openRoot(t *testing.T, path string) vfs.Dir {
	t.Helper()
	files, err := vfs.OS(path)
	if err != nil {
		t.Fatal(err)
	}
	defer files.Close()
	dir, err := files.OpenDir(".")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dir.Close() })
	return dir
}

func readGrownFiles(t *testing.T, f *fileSystem, mayFail bool) {
	t.Helper()
	dir := openRoot(t, f.root(2))
	content := make([]byte, 6<<20)
	rand.NewChaCha8([32]byte{}).Read(content)
	for _, seen := range []int{0, 1000, 4096, 1 << 20} {
		for _, more := range []int{0, 1, 3096, 8192, 100_000, 1 << 20, 5<<20 - 1} {
			name, want := fmt.Sprintf("%d+%d", seen, more), content[:seen+more]
			writeSynced(t, filepath.Join(f.root(1), name), want[:seen], 0)
			if _, err := os.ReadFile(filepath.Join(f.root(2), name)); err != nil {
				t.Fatal(err)
			}
			writeSynced(t, filepath.Join(f.root(1), name), want[seen:], seen)
			if _, err := dir.List(); err != nil {
				t.Fatal(err)
			}
			got, err := vfs.ReadFile(dir, name, int64(len(content)))
			if refused := mayFail && more > 0 && errors.Is(err, vfs.ErrStaleSize); !refused && (err != nil || !bytes.Equal(got, want)) {
				t.Errorf("%s: read %d bytes: %v", name, len(got), err)
			}
		}
	}
}

func writeSynced(t *testing.T, path string, data []byte, at int) {
	t.Helper()
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err == nil {
		defer file.Close()
		if _, err = file.WriteAt(data, int64(at)); err == nil {
			err = file.Sync()
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

// restartOnStaleMount kills a broker after 110 records, of which the second mount has seen 10. With
// records of 200 kB the log passes a recovery point, so a fetch reads the old leader's file.
func restartOnStaleMount(t *testing.T, f *fileSystem, recordBytes int, refused bool) {
	t.Helper()
	paths := f.newDirectory(2)
	old := harness.Start(t, harness.Options{Dir: paths[0]})
	newLoad(t, 1, old)
	producer := newClient(t, old, kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(kgo.NoCompression()))
	value := func(i int) []byte { return bytes.Repeat([]byte{byte(i + 1)}, recordBytes) }
	for i := range 110 {
		if i == 10 {
			harness.Command{Program: "find", Arguments: []string{paths[1], "-type", "f", "-exec", "cksum", "{}", "+"}}.Try(t)
		}
		if err := producer.ProduceSync(t.Context(), &kgo.Record{Value: value(i)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	old.Kill(t)
	successor := harness.Start(t, harness.Options{Dir: paths[1]})
	if refused {
		testwait.Until(t, timeout, "the log to name the cause", func() bool { return strings.Contains(successor.Log(), staleSizeRemedy) })
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeout/5)
	defer cancel()
	consumer, read := newClient(t, successor, kgo.ConsumeTopics(topic)), 0
	for read < 110 && ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			if !bytes.Equal(r.Value, value(read)) {
				t.Errorf("offset %d is not record %d", r.Offset, read)
			}
			read++
		})
	}
	if read != 110 {
		t.Errorf("read %d of 110 records:\n%s", read, successor.Log())
	}
}
