package assumptions

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	page = 4 << 10
	mib  = 1 << 20
)

// content returns the same random bytes on each machine.
func content(size int) []byte {
	data := make([]byte, size)
	rand.NewChaCha8([32]byte{}).Read(data)
	return data
}

// store writes from the start of a file, and syncs.
func store(file vfs.File, data []byte) {
	orPanic(file.WriteAt(data, 0))
	check(file.Sync())
}

// create makes a file, and closes it.
func create(dir vfs.Dir, name string, data []byte) {
	file := orPanic(dir.Create(name))
	store(file, data)
	check(file.Close())
}

// readAll reads a file up to the size that it reports.
func readAll(file vfs.File) []byte {
	data := make([]byte, orPanic(file.Size()))
	n, err := file.ReadAt(data, 0)
	if !errors.Is(err, io.EOF) {
		check(err)
	}
	return data[:n]
}

func expectContent(t *testing.T, what string, got []byte, size int) {
	t.Helper()
	if !bytes.Equal(got, content(size)) {
		zeros := len(got) - len(bytes.TrimRight(got, "\x00"))
		t.Errorf("%s: got %d bytes that end in %d zeros, want the server's %d", what, len(got), zeros, size)
	}
}

// pin maps the page at a position, as another program may. The kernel then cannot drop it.
func pin(file vfs.File, position int) (mapping []byte) {
	mapping = orPanic(unix.Mmap(int(file.OSFile().Fd()), int64(position/page*page), page, unix.PROT_READ, unix.MAP_SHARED))
	check(unix.Madvise(mapping, unix.MADV_POPULATE_READ))
	return mapping
}

// cacheOf counts a file's pages independently of mincore, which the engine uses.
func cacheOf(t *testing.T, file vfs.File) (stat unix.Cachestat_t) {
	err := unix.Cachestat(uint(file.OSFile().Fd()), &unix.CachestatRange{}, &stat, 0)
	if errors.Is(err, unix.ENOSYS) {
		t.Fatal("the test needs Linux 6.5 or later")
	}
	check(err)
	return stat
}

// nfsCalls returns how many calls of the given operations the machine has made.
func nfsCalls(operations string) (calls int) {
	stats := orPanic(os.ReadFile("/proc/self/mountstats"))
	for _, match := range regexp.MustCompile(`\s(?:`+operations+`): (\d+) `).FindAllSubmatch(stats, -1) {
		calls += orPanic(strconv.Atoi(string(match[1])))
	}
	return calls
}
