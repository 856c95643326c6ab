package console

import (
	"bytes"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Text prints a line for each record, as Kafka's DefaultMessageFormatter does: its value, behind
// whatever else is chosen.
type Text struct {
	Timestamp, Partition, Offset, Headers, Key bool
	// Separator stands between them.
	Separator string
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
		writeHeaders(text, r.Headers)
		text.WriteString(t.Separator)
	}
	if t.Key {
		text.Write(orNull(r.Key))
		text.WriteString(t.Separator)
	}
	text.Write(orNull(r.Value))
	text.WriteByte('\n')
}

// PrintRaw writes the bytes of each value, and nothing between them.
func PrintRaw(out io.Writer, records []*kgo.Record) error {
	var values bytes.Buffer
	for _, r := range records {
		values.Write(r.Value)
	}
	_, err := out.Write(values.Bytes())
	return err
}

func writeHeaders(text *bytes.Buffer, headers []kgo.RecordHeader) {
	if len(headers) == 0 {
		text.WriteString("NO_HEADERS")
	}
	for i, h := range headers {
		if i > 0 {
			text.WriteByte(',')
		}
		text.WriteString(h.Key + ":")
		text.Write(orNull(h.Value))
	}
}

func orNull(value []byte) []byte {
	if value == nil {
		return []byte("null")
	}
	return value
}
