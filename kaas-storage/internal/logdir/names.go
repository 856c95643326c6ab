// Package logdir has what all layers know of a partition's directory: epochs, file names, the
// listing, errors, and the handles and deadlines of file calls.
package logdir

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// Epoch numbers the leaderships of one partition: each takeover chooses one above all that came
// before. On the wire it is Kafka's leader epoch. Valid epochs are 0 to math.MaxInt32.
type Epoch int32

// NoEpoch is Kafka's -1: the epoch is unknown, or is not checked.
const NoEpoch Epoch = -1

// ClaimDeleted is the number of a claim that no leader can have: the partition is being deleted. It
// is above every epoch, so a new leader that meets it gives way.
const ClaimDeleted uint32 = 0xffffffff

// The prefixes and suffixes of the names in a partition's directory.
const (
	claimPrefix    = "leader."
	MovedPrefix    = "moved."
	ManifestPrefix = "manifest."
	LogSuffix      = ".log"
	IndexSuffix    = ".index"
	TimeSuffix     = ".timeindex"
	AbortedSuffix  = ".txnindex"
)

// savedName matches the copies that a recovery makes of a segment or a manifest, and their
// temporary files.
var savedName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\.?(\d{20}|manifest)\.[0-9a-f]{8}\..*saved(\..*tmp)?$`)
})

// The numbers in names have fixed widths, so that names sort as their numbers do.
const (
	numberDigits = 8  // hexadecimal: an epoch or a generation
	baseDigits   = 20 // decimal: a segment's first offset
)

// ClaimName is the name of a claim's directory.
func ClaimName(number uint32) string { return fmt.Sprintf("%s%08x", claimPrefix, number) }

// ManifestName is the name of an epoch's manifest.
func ManifestName(epoch Epoch) string { return fmt.Sprintf("%s%08x", ManifestPrefix, uint32(epoch)) }

// ClaimNumber is the number in the name of an epoch's claim.
func ClaimNumber(e Epoch) uint32 { return uint32(e) }

// parseNumber reads the eight lower-case hexadecimal digits that end claim, manifest and segment
// names.
func parseNumber(s string) (uint32, bool) {
	var n uint32
	for _, c := range []byte(s) {
		switch {
		case c >= '0' && c <= '9':
			n = n<<4 | uint32(c-'0')
		case c >= 'a' && c <= 'f':
			n = n<<4 | uint32(c-'a'+10)
		default:
			return 0, false
		}
	}
	return n, len(s) == numberDigits
}

func parseClaim(name string) (uint32, bool) {
	rest, ok := strings.CutPrefix(name, claimPrefix)
	if !ok {
		return 0, false
	}
	n, ok := parseNumber(rest)
	return n, ok && (n <= math.MaxInt32 || n == ClaimDeleted)
}

// MovedName is what the claim of a leader becomes when it has moved the partition: it says where
// to.
func MovedName(epoch Epoch, volume string) string {
	return fmt.Sprintf("%s%08x.%s", MovedPrefix, uint32(epoch), volume)
}

func parseMoved(name string) (MovedError, bool) {
	rest, ok := strings.CutPrefix(name, MovedPrefix)
	number, volume, found := strings.Cut(rest, ".")
	epoch, valid := parseEpoch(number)
	return MovedError{Volume: volume, Epoch: epoch}, ok && found && valid && volume != ""
}

// ParseManifest is the inverse of ManifestName.
func ParseManifest(name string) (Epoch, bool) {
	rest, ok := strings.CutPrefix(name, ManifestPrefix)
	if !ok {
		return 0, false
	}
	return parseEpoch(rest)
}

func parseEpoch(s string) (Epoch, bool) {
	n, ok := parseNumber(s)
	if !ok || n > math.MaxInt32 {
		return 0, false
	}
	return Epoch(n), true
}

// SegmentName is what the name of a segment's file says: the first offset, the epoch of its writer,
// and which file it is.
type SegmentName struct {
	Base       int64
	Epoch      Epoch
	Suffix     string
	Generation uint32 // of what compaction wrote, counted from 1 within the epoch; 0 for what was appended
}

func (s SegmentName) String() string {
	b := appendPadded(make([]byte, 0, 64), uint64(s.Base), 10, baseDigits)
	b = appendPadded(append(b, '.'), uint64(uint32(s.Epoch)), 16, numberDigits)
	if s.Generation > 0 {
		b = appendPadded(append(b, '.'), uint64(s.Generation), 16, numberDigits)
	}
	return string(append(b, s.Suffix...))
}

// appendPadded is faster than fmt. A takeover formats several names for each segment.
func appendPadded(b []byte, n uint64, base, width int) []byte {
	const zeros = "00000000000000000000"
	digits := strconv.AppendUint(make([]byte, 0, len(zeros)), n, base)
	return append(append(b, zeros[len(digits):width]...), digits...)
}

func (s SegmentName) compare(other SegmentName) int {
	if s.Base != other.Base {
		return cmp.Compare(s.Base, other.Base)
	}
	return cmp.Or(cmp.Compare(s.Epoch, other.Epoch), cmp.Compare(s.Generation, other.Generation), cmp.Compare(s.Suffix, other.Suffix))
}

// ParseSegment is the inverse of SegmentName.String.
func ParseSegment(name string) (SegmentName, bool) {
	stem, suffix := name, ""
	for _, s := range [...]string{LogSuffix, IndexSuffix, TimeSuffix, AbortedSuffix} {
		if rest, ok := strings.CutSuffix(name, s); ok {
			stem, suffix = rest, s
			break
		}
	}
	base, rest, ok := strings.Cut(stem, ".")
	if suffix == "" || !ok || len(base) != baseDigits {
		return SegmentName{}, false
	}
	epoch, number, compacted := strings.Cut(rest, ".")
	generation, ok := parseNumber(number)
	if compacted && (!ok || generation == 0) {
		return SegmentName{}, false
	}
	for len(base) > 1 && base[0] == '0' { // most of a long listing's digits
		base = base[1:]
	}
	b, err := strconv.ParseUint(base, 10, 63) // unsigned, because a sign would be a second name of the same segment
	e, ok := parseEpoch(epoch)
	if err != nil || !ok {
		return SegmentName{}, false
	}
	return SegmentName{Base: int64(b), Epoch: e, Suffix: suffix, Generation: generation}, true
}

// parseTemporary reads the epoch of a manifest that was never finished: vfs.WriteFileAtomic calls
// it ".<name>.<random>.tmp".
func parseTemporary(name string) (Epoch, bool) {
	rest, ok := strings.CutPrefix(name, "."+ManifestPrefix)
	if !ok || !strings.HasSuffix(rest, ".tmp") {
		return 0, false
	}
	epoch, _, _ := strings.Cut(rest, ".")
	return parseEpoch(epoch)
}
