package testcluster

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"io"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// Chance returns a duration below a bound. It follows from the seed, the time and its purpose, and
// not from the order of goroutines.
func (c *Cluster) Chance(below time.Duration, purpose ...string) time.Duration {
	h := fnv.New64a()
	var numbers [16]byte
	binary.LittleEndian.PutUint64(numbers[:], c.options.Seed)
	binary.LittleEndian.PutUint64(numbers[8:], uint64(c.Elapsed()))
	_, _ = h.Write(numbers[:])
	for _, word := range purpose {
		_, _ = io.WriteString(h, word)
	}
	return time.Duration(h.Sum64() % uint64(below))
}

// survives decides whether an unsynced change outlasts a crash.
func (c *Cluster) survives(change fileserver.Change) bool {
	h := fnv.New64a()
	fmt.Fprint(h, c.options.Seed, c.Elapsed(), change)
	return h.Sum64()%2 == 0
}

// JournalBuffer returns a setting that gives a third of all seeds each the default write buffer,
// none, and one of two pages.
func JournalBuffer(seed uint64) string {
	return fmt.Sprint("kaas.journal.buffer.bytes=", [...]int{0, 32 << 20, 8 << 10}[(seed+seed/3)%3]) // tests use seed%3 too
}
