package console

import (
	"bytes"
	"fmt"
	"io"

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

// Print writes all records at once.
func (t *Text) Print(out io.Writer, records []*kgo.Record) error {
	var text bytes.Buffer
	for _, r := range records {
		t.line(&text, r)
	}
	_, err := out.Write(text.Bytes())
	return err
}

func (t *Text) line(text *bytes.Buffer, r *kgo.Record) {
	if t.Timestamp {
		kind := "CreateTime"
		if r.Attrs.TimestampType() == 1 {
			kind = "LogAppendTime"
		}
		fmt.Fprintf(text, "%s:%d%s", kind, r.Timestamp.UnixMilli(), t.Separator)
	}
	if t.Partition {
		fmt.Fprintf(text, "Partition:%d%s", r.Partition, t.Separator)
	}
	if t.Offset {
		fmt.Fprintf(text, "Offset:%d%s", r.Offset, t.Separator)
	}
	if t.Headers {
		t.writeHeaders(text, r.Headers)
		text.WriteString(t.Separator)
	}
	if t.Key {
		t.write(text, r.Key)
		text.WriteString(t.Separator)
	}
	t.write(text, r.Value)
	text.WriteByte('\n')
}

func (t *Text) writeHeaders(text *bytes.Buffer, headers []kgo.RecordHeader) {
	if len(headers) == 0 {
		text.WriteString("NO_HEADERS")
	}
	for i, h := range headers {
		if i > 0 {
			text.WriteByte(',')
		}
		t.write(text, []byte(h.Key+":"))
		t.write(text, h.Value)
	}
}

func (t *Text) write(text *bytes.Buffer, field []byte) {
	switch {
	case field == nil:
		text.WriteString("null")
	case t.Escape:
		text.WriteString(printable.Text(string(field)))
	default:
		text.Write(field)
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
