package console

import (
	"bytes"
	"encoding/json/jsontext"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func FuzzPrintedJSONIsReadAsTheSameRecord(f *testing.F) {
	for _, text := range []string{"", "plain", "\"\\\n\x00\x7f<&>", "é🚀\ufffd", "\u2028\u2029\u2030", "\xff\xed\xa0\x80"} {
		f.Add([]byte(text), text)
	}
	f.Fuzz(func(t *testing.T, value []byte, name string) {
		value = append([]byte{}, value...)
		want := &kgo.Record{
			Partition: 3, Timestamp: time.UnixMilli(7), Value: value, Headers: []kgo.RecordHeader{{Key: name}, {Key: "h", Value: value}},
		}
		line := appendJSON(nil, want)
		if !jsontext.Value(line).IsValid() || bytes.IndexAny(line, "\r\n\u2028\u2029") != len(line)-1 {
			t.Fatalf("not one line of JSON: %q", line)
		}
		if got, err := parseJSON(line); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q was read as %+v, %v", line, got, err)
		}
	})
}

type writes []string

func (w *writes) Write(p []byte) (int, error) {
	*w = append(*w, string(p))
	return len(p), nil
}

func TestLargeFetchIsPrintedInFewWritesOfWholeLines(t *testing.T) {
	line := strings.Repeat("x", 999) + "\n"
	records := make([]*kgo.Record, 200)
	for i := range records {
		records[i] = &kgo.Record{Value: []byte(line[:999])}
	}
	var got writes
	if err := new(Text).Print(&got, records); err != nil {
		t.Fatal(err)
	}
	full := strings.Repeat(line, 66)
	if !reflect.DeepEqual(got, writes{full, full, full, line + line}) {
		t.Errorf("%d writes", len(got))
	}
}
