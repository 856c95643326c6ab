package clusterdir

import (
	"errors"
	"io/fs"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A number is an empty directory, which a copy through an object store drops. A reused producer id
// makes a partition drop new records as duplicates, and a reused epoch hides a controller's files
// behind older ones. Three things prevent that, and earlier releases ignore all of them:
//
//	NUMBER.used       a file beside a counter's highest number; the next number is above it
//	KIND.EPOCH.json   a controller's file, or its key; the next claim is above its epoch
//	intact/           an empty directory in a new counter. A counter with neither this nor a number
//	                  resumes at aboveAll, because earlier releases leave NUMBER.used behind.
const (
	markerSuffix = ".used"
	intactName   = "intact"
)

var epochFile = regexp.MustCompile(`^[a-z]+\.([0-7][0-9a-f]{7})\.(?:json|key)$`)

// parseMarker returns the number that a file proves to have been taken.
func (f numberFormat) parseMarker(name string) (int64, bool) {
	if !f.claims {
		number, marked := strings.CutSuffix(name, markerSuffix)
		n, ok := f.parse(number)
		return n, ok && marked
	}
	match := epochFile.FindStringSubmatch(name)
	if match == nil {
		return 0, false
	}
	n, err := strconv.ParseInt(match[1], 16, 32)
	return n, err == nil
}

// mark creates the marker of a number that has been taken. The number counts without it, so a
// failure, as on a full volume, is ignored. If the marker existed, another process has taken the
// number, and its directory was removed.
func (n numbers) mark(number int64) (existed bool) {
	if n.format.claims {
		return false
	}
	file, err := n.dir.Create(n.format.name(number) + markerSuffix)
	if err == nil {
		_ = file.Close()
	}
	return errors.Is(err, fs.ErrExist)
}

// markIntact prepares the counters of a directory that has no cluster id yet. It needs no sync:
// without the mark a counter only skips numbers.
//
// The mark is made only before the cluster id exists. So a copy that has lost its empty directories
// never gets it back.
func markIntact(root vfs.Dir) error {
	ensure := func(dir vfs.Dir, name string) error {
		if err := dir.Mkdir(name); !errors.Is(err, fs.ErrExist) {
			return err
		}
		return nil
	}
	for _, counter := range []string{producerName, incarnationName} {
		if err := ensure(root, counter); err != nil {
			return err
		}
		if err := inDir(root, counter, func(dir vfs.Dir) error { return ensure(dir, intactName) }); err != nil {
			return err
		}
	}
	return nil
}

// resumeLost returns numbers.resume for a counter.
func (d *Dir) resumeLost(counter string) func(int64) int64 {
	return func(highest int64) int64 {
		next := aboveAll(highest, time.Now())
		d.logger.Info().Str("counter", counter).Int64("next", next).
			Msg("counter in the cluster directory is empty, and resumes above every number that can have been used")
		return next
	}
}

// skippedNumbers is more than brokers take between two snapshots.
const skippedNumbers = 1_000_000

// aboveAll returns a number that no broker has taken, when the highest one is not known for certain.
// Counters grow by far less than one a millisecond, so the time is also above an earlier result.
// A result ahead of the time would break that, and is only for a clock that is behind. It still
// depends on the time, so that two restores of one snapshot get different numbers.
func aboveAll(highest int64, now time.Time) int64 {
	clock := max(now.UnixMilli(), 0)
	if clock > max(highest, skippedNumbers) {
		return clock
	}
	return highest + skippedNumbers + clock%skippedNumbers
}
