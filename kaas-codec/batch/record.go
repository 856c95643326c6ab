package batch

// Header is one header of a record.
type Header struct {
	// Key is never null in Kafka, but may be empty.
	Key string
	// Value is nil for null.
	Value []byte
}

// Record is one record of a v2 batch.
type Record struct {
	// OffsetDelta is the distance from the batch's base offset.
	OffsetDelta int32
	// TimestampDelta is the distance in milliseconds from the batch's base timestamp; without
	// meaning in a batch with [Batch.AppendTime].
	TimestampDelta int64
	// Key and Value are nil for null.
	Key, Value []byte
	// Headers are in the order of the wire; nil for none.
	Headers []Header
}

// minRecordSize is the length of a record with null key, null value and no headers.
const minRecordSize = 7

// parsedRecord is a record whose headers are checked but not collected.
type parsedRecord struct {
	record      Record
	headerCount int32
	headers     []byte
	content     []byte // key, value and headers as they lie in the batch
}

// parse reads the record at the start of b, as strictly as Kafka's DefaultRecord: its fields must
// fill its length exactly. It returns the record's size, or else the first malformed field.
func (p *parsedRecord) parse(b []byte) (size int, malformed string) {
	length, at := varintAt(b, 0, maxVarint32Size)
	if length <= 0 || length > int64(len(b)-at) {
		return 0, "length"
	}
	b = b[: at+int(length) : at+int(length)]
	start := at + 1 // after the attributes, which are unused
	if p.record.TimestampDelta, at = varintAt(b, start, maxVarint64Size); at < 0 || at-start == maxVarint64Size && b[at-1] > 1 {
		return 0, "timestamp"
	}
	offsetDelta, at := varintAt(b, at, maxVarint32Size)
	if p.record.OffsetDelta = int32(offsetDelta); at < 0 || int64(p.record.OffsetDelta) != offsetDelta {
		return 0, "offset"
	}
	p.content = b[at:]
	length, at = varintAt(b, at, maxVarint32Size)
	if p.record.Key, at = nullableAt(b, at, length); at < 0 {
		return 0, "key"
	}
	length, at = varintAt(b, at, maxVarint32Size)
	if p.record.Value, at = nullableAt(b, at, length); at < 0 {
		return 0, "value"
	}
	count, at := varintAt(b, at, maxVarint32Size)
	if at < 0 || (count != 0 || at != len(b)) && !validHeaders(b[at:], count) {
		return 0, "headers"
	}
	p.headerCount, p.headers = int32(count), b[at:]
	return len(b), ""
}

// validHeaders reports whether b holds exactly that many headers.
func validHeaders(b []byte, count int64) bool {
	at := 0
	for ; count > 0 && at >= 0; count-- {
		_, _, at = headerAt(b, at)
	}
	return count == 0 && at == len(b)
}

// decodeHeaders collects headers that validHeaders has accepted, so count is correct.
func decodeHeaders(b []byte, count int32) []Header {
	if count == 0 {
		return nil
	}
	headers, at := make([]Header, count), 0
	for i := range headers {
		var key []byte
		key, headers[i].Value, at = headerAt(b, at)
		headers[i].Key = string(key)
	}
	return headers
}

// headerAt reads one header, and returns the position after it.
func headerAt(b []byte, at int) (key, value []byte, next int) {
	length, at := varintAt(b, at, maxVarint32Size)
	if key, at = nullableAt(b, at, length); key == nil {
		return nil, nil, malformedAt
	}
	length, at = varintAt(b, at, maxVarint32Size)
	value, at = nullableAt(b, at, length)
	return key, value, at
}

// nullableAt returns the bytes that follow their length, and the position after them. The length -1
// means null, and gives nil.
func nullableAt(b []byte, at int, length int64) (value []byte, next int) {
	if length == -1 {
		return nil, at
	}
	if at < 0 || uint64(length) > uint64(len(b)-at) {
		return nil, malformedAt
	}
	next = at + int(length)
	return b[at:next:next], next
}

// appendRecord appends the record with its length prefix.
func appendRecord(dst []byte, record Record) []byte {
	dst = appendVarint(dst, int64(recordSize(record)))
	dst = append(dst, 0) // attributes: none are defined for a record
	dst = appendVarint(dst, record.TimestampDelta)
	dst = appendVarint(dst, int64(record.OffsetDelta))
	dst = appendNullable(dst, record.Key)
	dst = appendNullable(dst, record.Value)
	dst = appendVarint(dst, int64(len(record.Headers)))
	for _, header := range record.Headers {
		dst = appendVarint(dst, int64(len(header.Key)))
		dst = append(dst, header.Key...)
		dst = appendNullable(dst, header.Value)
	}
	return dst
}

// appendMoved appends a parsed record with another offset delta.
func appendMoved(dst []byte, parsed parsedRecord, offsetDelta int32) []byte {
	size := 1 + varintSize(parsed.record.TimestampDelta) + varintSize(int64(offsetDelta)) + len(parsed.content)
	dst = appendVarint(dst, int64(size))
	dst = append(dst, 0)
	dst = appendVarint(dst, parsed.record.TimestampDelta)
	dst = appendVarint(dst, int64(offsetDelta))
	return append(dst, parsed.content...)
}

// recordSize returns the bytes of a record after its length prefix.
func recordSize(record Record) int {
	size := 1 + varintSize(record.TimestampDelta) + varintSize(int64(record.OffsetDelta)) +
		nullableSize(record.Key) + nullableSize(record.Value) + varintSize(int64(len(record.Headers)))
	for _, header := range record.Headers {
		size += varintSize(int64(len(header.Key))) + len(header.Key) + nullableSize(header.Value)
	}
	return size
}

func appendNullable(dst, value []byte) []byte {
	if value == nil {
		return appendVarint(dst, -1)
	}
	return append(appendVarint(dst, int64(len(value))), value...)
}

func nullableSize(value []byte) int {
	if value == nil {
		return varintSize(-1)
	}
	return varintSize(int64(len(value))) + len(value)
}
