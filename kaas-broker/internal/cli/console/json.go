package console

import (
	"bytes"
	"encoding/base64"
	"encoding/json/jsontext"
	"io"
	"strconv"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
)

// JSON prints an object for each record, in a line of its own. It has the fields topic, partition,
// offset, timestamp (in milliseconds since 1970), key, value and headers. Bytes that are not UTF-8
// are in keyBase64 or valueBase64 instead.
//
// The object is written field by field, because reflection took most of a consumer's time.
type JSON struct {
	// Escape also escapes the characters that JSON allows and a terminal would obey.
	Escape bool
}

// Print writes whole lines.
func (j JSON) Print(out io.Writer, records []*kgo.Record) error {
	if j.Escape {
		out = printable.JSON(out)
	}
	return printLines(out, records, appendJSON)
}

func appendJSON(line []byte, r *kgo.Record) []byte {
	line = appendQuoted(append(line, `{"topic":`...), []byte(r.Topic))
	line = strconv.AppendInt(append(line, `,"partition":`...), int64(r.Partition), 10)
	line = strconv.AppendInt(append(line, `,"offset":`...), r.Offset, 10)
	line = strconv.AppendInt(append(line, `,"timestamp":`...), r.Timestamp.UnixMilli(), 10)
	line = appendBytesField(line, "key", r.Key)
	line = appendBytesField(line, "value", r.Value)
	line = append(line, `,"headers":[`...)
	for i, h := range r.Headers {
		if i > 0 {
			line = append(line, ',')
		}
		// A header always has a key, in which invalid bytes are replaced.
		line = appendQuoted(append(line, `{"key":`...), []byte(h.Key))
		if !utf8.ValidString(h.Key) {
			line = appendBytesField(line, "key", []byte(h.Key))
		}
		line = append(appendBytesField(line, "value", h.Value), '}')
	}
	return append(line, "]}\n"...)
}

// appendBytesField appends a comma, and a field with a null, a text, or other bytes in Base64.
func appendBytesField(line []byte, name string, value []byte) []byte {
	line = append(append(line, `,"`...), name...)
	switch {
	case value == nil:
		return append(line, `":null`...)
	case utf8.Valid(value):
		return appendQuoted(append(line, `":`...), value)
	default:
		line = base64.StdEncoding.AppendEncode(append(line, `Base64":"`...), value)
		return append(line, '"')
	}
}

// appendQuoted also escapes U+2028 and U+2029, at which some programs would split the line.
func appendQuoted(line, text []byte) []byte {
	start := len(line)
	line, _ = jsontext.AppendQuote(line, text) // The error says only that invalid bytes were replaced.
	const separatorPrefix = "\xe2\x80"
	if !bytes.Contains(text, []byte(separatorPrefix)) {
		return line
	}
	quoted := bytes.ReplaceAll(line[start:], []byte("\u2028"), []byte(`\u2028`))
	quoted = bytes.ReplaceAll(quoted, []byte("\u2029"), []byte(`\u2029`))
	return append(line[:start], quoted...)
}
