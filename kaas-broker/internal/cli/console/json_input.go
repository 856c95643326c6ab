package console

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// jsonExpansion is the most characters that JSON needs for a byte, as in \u0000.
const jsonExpansion = 6

const jsonAdvice = "each line must be one object, as kaas consume -o json and jq -c print it"

// lineOptions keep jsontext from refusing an unpaired surrogate, so that fieldBytes can name its field.
var lineOptions = json.JoinOptions(
	json.RejectUnknownMembers(true), json.MatchCaseInsensitiveNames(true), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// pair is the key and value of a record or a header. Raw fields tell a null from a missing field.
type pair struct {
	Key         jsontext.Value `json:"key"`
	KeyBase64   *string        `json:"keyBase64"`
	Value       jsontext.Value `json:"value"`
	ValueBase64 *string        `json:"valueBase64"`
}

// parseJSON reverses JSON.Print, except for the record's topic and offset. Its partition is only a
// hint, and AllPartitions unless the line has a number.
func parseJSON(line []byte) (*kgo.Record, error) {
	var m struct {
		pair

		Topic     jsontext.Value `json:"topic"`
		Partition jsontext.Value `json:"partition"`
		Offset    jsontext.Value `json:"offset"`
		Timestamp *int64         `json:"timestamp"`
		Headers   []pair         `json:"headers"`
	}
	err := decodeStrictly(line, &m)
	if err != nil {
		return nil, err
	}
	record := &kgo.Record{Partition: AllPartitions}
	if m.Partition != nil {
		if partition, err := strconv.ParseUint(string(m.Partition), 10, 31); err == nil {
			record.Partition = int32(partition)
		}
	}
	if record.Key, record.Value, err = m.decode(); err != nil {
		return nil, err
	}
	if m.Timestamp != nil {
		record.Timestamp = time.UnixMilli(*m.Timestamp)
	}
	for i, h := range m.Headers {
		if h.KeyBase64 != nil {
			h.Key = nil // JSON.Print writes both
		}
		key, value, err := h.decode()
		if err != nil || key == nil {
			return nil, fmt.Errorf("header %d: %w", i+1, cmp.Or(err, errors.New("key is missing")))
		}
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: string(key), Value: value})
	}
	return record, nil
}

// decodeStrictly refuses what the decoder would drop or replace in silence.
func decodeStrictly(line []byte, into any) error {
	if !utf8.Valid(line) {
		return errors.New("it is not UTF-8; convert text with iconv, and put binary data into keyBase64 or valueBase64")
	}
	err := json.Unmarshal(line, into, lineOptions)
	if err == nil {
		return nil
	}
	wrong, isSemantic := errors.AsType[*json.SemanticError](err)
	switch {
	case !isSemantic && hasTextAfterValue(line):
		return errors.New("text follows the object; " + jsonAdvice)
	case !isSemantic:
		return fmt.Errorf("%.200s; %s", strings.TrimPrefix(err.Error(), "jsontext: "), jsonAdvice)
	case errors.Is(err, json.ErrUnknownName):
		return fmt.Errorf("unknown field %.200q; %s", wrong.JSONPointer.LastToken(), jsonAdvice)
	case strings.EqualFold(wrong.JSONPointer.LastToken(), "timestamp"):
		return errors.New("timestamp must be a whole number of milliseconds since 1970")
	}
	field := strings.Join(slices.Collect(wrong.JSONPointer.Tokens()), ".")
	return fmt.Errorf("unexpected %s in %.200s; %s", kindName(wrong.JSONKind), cmp.Or(field, "the line"), jsonAdvice)
}

// hasTextAfterValue reports whether a line with a syntax error begins with a whole value.
func hasTextAfterValue(line []byte) bool {
	return jsontext.NewDecoder(bytes.NewReader(line), lineOptions).SkipValue() == nil
}

func kindName(kind jsontext.Kind) string {
	switch kind {
	case '[':
		return "array"
	case '{':
		return "object"
	default:
		return kind.String()
	}
}

func (p *pair) decode() (key, value []byte, _ error) {
	if p.Value == nil && p.ValueBase64 == nil { // a tombstone must not be an accident
		return nil, nil, errors.New(`value is missing; write "value":null for a null`)
	}
	key, noKey := fieldBytes("key", p.Key, p.KeyBase64)
	value, noValue := fieldBytes("value", p.Value, p.ValueBase64)
	return key, value, cmp.Or(noKey, noValue)
}

func fieldBytes(name string, raw jsontext.Value, encoded *string) ([]byte, error) {
	isText := raw.Kind() == '"'
	switch {
	case raw != nil && !isText && raw.Kind() != 'n':
		return nil, fmt.Errorf("%s must be a string or null; jq -c '.%[1]s |= tojson' converts it", name)
	case isText && encoded != nil:
		return nil, fmt.Errorf("%s and %[1]sBase64 exclude each other", name)
	case encoded != nil:
		decoded, err := base64.StdEncoding.DecodeString(*encoded)
		if err != nil {
			return nil, fmt.Errorf("%sBase64: %w", name, err)
		}
		return decoded, nil
	case !isText:
		return nil, nil
	case bytes.IndexByte(raw, '\\') < 0: // nothing is escaped
		return raw[1 : len(raw)-1], nil
	}
	text, err := jsontext.AppendUnquote(make([]byte, 0, len(raw)), raw)
	if err != nil { // the line is valid UTF-8 and JSON, which leaves one cause
		return nil, fmt.Errorf("%s has an unpaired surrogate; put binary data into %[1]sBase64", name)
	}
	return text, nil
}

// refusedLine explains a broker's error. The client does not tell which record of a batch caused it.
func refusedLine(number int, err error) error {
	switch {
	case errors.Is(err, kerr.MessageTooLarge):
		return fmt.Errorf("line %d: %w; raise the topic's max.message.bytes", number, err)
	case errors.Is(err, kerr.InvalidRecord):
		err = fmt.Errorf("%w (a compacted topic requires keys)", err)
	case errors.Is(err, kerr.InvalidTimestamp):
		err = fmt.Errorf("%w (see the topic's message.timestamp.before.max.ms and message.timestamp.after.max.ms)", err)
	}
	return fmt.Errorf("the batch that begins with line %d: %w", number, err)
}
