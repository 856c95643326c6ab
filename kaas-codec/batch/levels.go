package batch

import (
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Levels are a topic's `compression.gzip.level`, `….lz4.level` and `….zstd.level` (KIP-390), in
// Kafka's numbers. 0 is the codec's default. The libraries are not Kafka's, so the same level does
// not give the same bytes.
type Levels struct {
	// Gzip is 1 (fastest) to 9 (smallest). Below 1 it is the library's default.
	Gzip int
	// Lz4 is 1 to 17. As in Kafka, the default 9 is the fast compressor, and all others are the
	// high-compression one. Its search depth is 512 up to level 10, and doubles with each level above.
	Lz4 int
	// Zstd is up to 22. The encoder has four speeds: below 3, 3 to 5, 6 to 9, and from 10.
	Zstd int
}

// gzip returns the library's level, or 0 for its default.
func (l Levels) gzip() int { return min(max(l.Gzip, 0), gzip.BestCompression) }

var lz4Levels = [...]lz4.CompressionLevel{
	lz4.Fast, lz4.Level1, lz4.Level2, lz4.Level3, lz4.Level4, lz4.Level5, lz4.Level6, lz4.Level7, lz4.Level8,
}

// lz4 returns an index of lz4Levels.
func (l Levels) lz4() int {
	const fast = 9
	if l.Lz4 < 1 || l.Lz4 == fast {
		return 0
	}
	return min(max(l.Lz4-fast, 1), len(lz4Levels)-1)
}

func (l Levels) zstd() zstd.EncoderLevel {
	if l.Zstd == 0 {
		return zstd.SpeedDefault
	}
	// The library's ultra level is 5 to 40 times slower still, which a broker cannot afford.
	return min(zstd.EncoderLevelFromZstd(l.Zstd), zstd.SpeedBestCompression)
}
