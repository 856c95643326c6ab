package batch

import (
	"bytes"
	"encoding/binary"

	"github.com/klauspost/compress/zstd"
)

// checkFraming refuses compressed records that would stop consumers, as far as the headers of the
// stream and its blocks show it. It decompresses nothing. Kafka decompresses every batch, and
// refuses these too.
func checkFraming(batch Batch) error {
	records, framed := batch.records(), true
	switch batch.Compression() {
	case Gzip:
		framed = framedAsGzip(records)
	case Snappy:
		framed = framedAsSnappy(records, batch.Count())
	case Lz4:
		framed = framedAsLz4(records)
	case Zstd:
		framed = framedAsZstd(records)
	case None, KeepCompression:
	}
	if !framed {
		return reject(ErrInvalidRecord, "the records are not compressed with %v, or are cut short", batch.Compression())
	}
	return nil
}

// skip returns what follows n bytes; nothing if there are fewer.
func skip(b []byte, n int) []byte { return b[min(n, len(b)):] }

// framedAsGzip checks the header (RFC 1952) and that of the first deflate block (RFC 1951).
func framedAsGzip(b []byte) bool {
	const (
		magic                   = "\x1f\x8b\x08" // with the only method
		headerSize, trailerSize = 10, 8

		hasCRC, hasExtra, hasName, hasComment, reservedFlags = 0x02, 0x04, 0x08, 0x10, 0xe0
		storedBlock, reservedBlock                           = 0, 3
	)
	if len(b) <= headerSize+trailerSize || !bytes.HasPrefix(b, []byte(magic)) {
		return false
	}
	flags, rest := b[len(magic)], b[headerSize:]
	if flags&hasExtra != 0 {
		rest = skip(rest, 2+int(binary.LittleEndian.Uint16(rest)))
	}
	for _, text := range [...]byte{hasName, hasComment} {
		if flags&text != 0 {
			_, rest, _ = bytes.Cut(rest, []byte{0})
		}
	}
	if flags&hasCRC != 0 {
		rest = skip(rest, 2)
	}
	if flags&reservedFlags != 0 || len(rest) <= trailerSize {
		return false
	}
	kind := rest[0] >> 1 & 3
	if kind == storedBlock {
		size := binary.LittleEndian.Uint16(rest[1:])
		return size == ^binary.LittleEndian.Uint16(rest[3:]) && 5+int(size)+trailerSize <= len(rest)
	}
	return kind != reservedBlock
}

// framedAsZstd checks the header of the first frame that is not skippable, and follows the sizes of
// its blocks to the last one (RFC 8878).
func framedAsZstd(b []byte) bool {
	const (
		blockHeaderSize, checksumSize = 3, 4
		repeatedByte, reservedBlock   = 1, 3
	)
	var header zstd.Header
	for {
		if header.Decode(b) != nil || header.DictionaryID != 0 {
			return false
		}
		b = b[header.HeaderSize:]
		if !header.Skippable {
			break
		}
		if int64(header.SkippableSize) > int64(len(b)) {
			return false
		}
		b = b[header.SkippableSize:]
	}
	for len(b) >= blockHeaderSize {
		block := int(b[0]) | int(b[1])<<8 | int(b[2])<<16
		last, kind, size := block&1 != 0, block>>1&3, block>>3
		if kind == repeatedByte {
			size = 1
		}
		if kind == reservedBlock || size > len(b)-blockHeaderSize {
			return false
		}
		if b = b[blockHeaderSize+size:]; last {
			return !header.HasCheckSum || len(b) >= checksumSize
		}
	}
	return false
}
