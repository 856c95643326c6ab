package console

import (
	"bytes"
	"io"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
)

// Text prints a line for each record, as Kafka's DefaultMessageFormatter does: its value, behind
// whatever else is chosen.
type Text struct {
	Timestamp, Partition, Offset, Headers, Key bool
	// Separator stands between them.
	Separator string
	// Escape keeps keys, values and headers from controlling a terminal, or from forging a line.
	Escape bool
}

// Print writes whole lines.
func (t *Text) Print(out io.Writer, records []*kgo.Record) error {
	return printLines(out, records, t.appendLine)
}

// printBytes is about how much is written at once. A buffer for a whole fetch would double its memory.
const printBytes = 64 << 10

func printLines(out io.Writer, records []*kgo.Record, appendLine func([]byte, *kgo.Record) []byte) error {
	var lines []byte
	for i, r := range records {
		lines = appendLine(lines, r)
		if len(lines) < printBytes && i < len(records)-1 {
			continue
		}
		if _, err := out.Write(lines); err != nil {
			return err
		}
		lines = lines[:0]
	}
	return nil
}

func (t *Text) appendLine(line []byte, r *kgo.Record) []byte {
	if t.Timestamp {
		kind := "CreateTime:"
		if r.Attrs.TimestampType() == 1 {
			kind = "LogAppendTime:"
		}
		line = t.appendNumber(line, kind, r.Timestamp.UnixMilli())
	}
	if t.Partition {
		line = t.appendNumber(line, "Partition:", int64(r.Partition))
	}
	if t.Offset {
		line = t.appendNumber(line, "Offset:", r.Offset)
	}
	if t.Headers {
		line = append(t.appendHeaders(line, r.Headers), t.Separator...)
	}
	if t.Key {
		line = append(t.appendField(line, r.Key), t.Separator...)
	}
	return append(t.appendField(line, r.Value), '\n')
}

func (t *Text) appendNumber(line []byte, label string, number int64) []byte {
	line = strconv.AppendInt(append(line, label...), number, 10)
	return append(line, t.Separator...)
}

func (t *Text) appendHeaders(line []byte, headers []kgo.RecordHeader) []byte {
	if len(headers) == 0 {
		return append(line, "NO_HEADERS"...)
	}
	for i, h := range headers {
		if i > 0 {
			line = append(line, ',')
		}
		line = t.appendField(line, []byte(h.Key+":"))
		line = t.appendField(line, h.Value)
	}
	return line
}

func (t *Text) appendField(line, field []byte) []byte {
	switch {
	case field == nil:
		return append(line, "null"...)
	case t.Escape:
		return append(line, printable.Text(string(field))...)
	default:
		return append(line, field...)
	}
}

// Raw prints the bytes of each value, and nothing between them.
type Raw struct {
	// Escape keeps values from controlling a terminal.
	Escape bool
}

// Print writes all records at once.
func (r Raw) Print(out io.Writer, records []*kgo.Record) error {
	var values bytes.Buffer
	for _, record := range records {
		values.Write(record.Value)
	}
	if r.Escape {
		_, err := io.WriteString(out, printable.Text(values.String()))
		return err
	}
	_, err := out.Write(values.Bytes())
	return err
}
