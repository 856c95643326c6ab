package console

import (
	"bytes"
	"fmt"
	"iter"

	"github.com/twmb/franz-go/pkg/kgo"
)

// record makes a record of line number n, counted from 1. A blank line of JSON gives nil.
func (p *Production) record(n int, line []byte) (*kgo.Record, error) {
	if p.JSON {
		return p.jsonRecord(n, line)
	}
	key, value, separated := p.Key, line, true
	if p.KeySeparator != "" {
		key, value, separated = bytes.Cut(line, []byte(p.KeySeparator))
	} else if p.Tombstones && key == nil {
		key, value = line, nil
	}
	switch {
	case p.Tombstones && p.Key == nil && len(line) == 0:
		return nil, fmt.Errorf("line %d is empty, but a tombstone needs a key", n)
	case p.Tombstones && len(value) > 0:
		return nil, fmt.Errorf("line %d has a value, but a tombstone has none: %.200q; --empty-as-null writes both kinds", n, line)
	case !p.Tombstones && !separated:
		return nil, fmt.Errorf("line %d has no %q between key and value: %.200q", n, p.KeySeparator, line)
	case len(value) == 0 && (p.Tombstones || p.EmptyAsNull):
		value = nil
	}
	return &kgo.Record{Key: key, Value: value, Headers: p.Headers, Partition: p.Partition}, nil
}

func (p *Production) jsonRecord(n int, line []byte) (*kgo.Record, error) {
	if line = bytes.TrimSpace(line); len(line) == 0 {
		return nil, nil
	}
	record, err := parseJSON(line)
	if err != nil {
		return nil, fmt.Errorf("line %d: %w", n, err)
	}
	record.Headers = append(record.Headers, p.Headers...)
	if p.Partition != AllPartitions {
		record.Partition = p.Partition
	}
	return record, nil
}

// KeyLines drops the blank lines at the end of an input whose lines must have a key: editors and
// shells leave them there. It warns once of a tombstone that stray white space would make useless.
func (p *Production) KeyLines(lines Input) Input {
	separator := []byte(p.KeySeparator)
	if len(separator) == 0 && (!p.Tombstones || p.Key != nil) {
		return lines
	}
	return func(limit int, warn func(string)) iter.Seq2[[]byte, error] {
		return func(yield func([]byte, error) bool) {
			const maxBlanks = 1000 // for an endless input
			var blanks [][]byte
			checksSpace := len(separator) == 0
			for line, err := range lines(limit, warn) {
				blank := len(bytes.TrimSpace(line)) == 0 && (len(separator) == 0 || !bytes.Contains(line, separator))
				if err == nil && blank && len(blanks) < maxBlanks {
					blanks = append(blanks, line)
					continue
				}
				if checksSpace && len(bytes.TrimSpace(line)) < len(line) {
					checksSpace = false
					warn(fmt.Sprintf("the key %.200q begins or ends with white space, which is kept", line))
				}
				for _, earlier := range blanks {
					if !yield(earlier, nil) {
						return
					}
				}
				if blanks = nil; !yield(line, err) {
					return
				}
			}
		}
	}
}
