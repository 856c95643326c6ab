package console

import (
	"bytes"
	"encoding/json"
	"io"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
)

// message is a record as JSON. Of a field and its Base64 one is there: the latter for bytes that
// are not UTF-8, the former, which may be null, for all others.
type message struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	// Timestamp is in milliseconds since 1970, as everywhere in Kafka.
	Timestamp   int64    `json:"timestamp"`
	Key         any      `json:"key,omitzero"`
	KeyBase64   []byte   `json:"keyBase64,omitempty"`
	Value       any      `json:"value,omitzero"`
	ValueBase64 []byte   `json:"valueBase64,omitempty"`
	Headers     []header `json:"headers"`
}

type header struct {
	Key         string `json:"key"`
	KeyBase64   []byte `json:"keyBase64,omitempty"` // beside Key, in which invalid bytes are replaced
	Value       any    `json:"value,omitzero"`
	ValueBase64 []byte `json:"valueBase64,omitempty"`
}

// JSON prints an object for each record, in a line of its own.
type JSON struct {
	// Escape also escapes the characters that JSON allows and a terminal would obey.
	Escape bool
}

// Print writes all records at once.
func (j JSON) Print(out io.Writer, records []*kgo.Record) error {
	if j.Escape {
		out = printable.JSON(out)
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	for _, r := range records {
		m := message{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp.UnixMilli(), Headers: []header{}}
		m.Key, m.KeyBase64 = textOrBytes(r.Key)
		m.Value, m.ValueBase64 = textOrBytes(r.Value)
		for _, h := range r.Headers {
			shown := header{Key: h.Key}
			_, shown.KeyBase64 = textOrBytes([]byte(h.Key))
			shown.Value, shown.ValueBase64 = textOrBytes(h.Value)
			m.Headers = append(m.Headers, shown)
		}
		if err := encoder.Encode(m); err != nil {
			return err
		}
	}
	_, err := out.Write(text.Bytes())
	return err
}

// textOrBytes returns a text or a null as text, whatever else as bytes.
func textOrBytes(value []byte) (text any, other []byte) {
	switch {
	case value == nil:
		return (*string)(nil), nil // not left out, because the interface is not nil
	case utf8.Valid(value):
		return string(value), nil
	default:
		return nil, value
	}
}
