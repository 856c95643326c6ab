package assignment

import (
	"encoding/json"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
)

// encoder writes assignments with one topic per line, to keep the file readable. Most topics are
// unchanged in the next assignment, so it copies their lines from its last result.
type encoder struct {
	last, spare encoding
	texts       [][]byte // the line of each topic, during encode
}

// framing is more than the brackets around the topics and the checksum take.
const framing = 64

// encoding is the content of a file.
type encoding struct {
	data   []byte
	topics []*Topic
	lines  []span // one for each topic
}

// span is a part of encoding.data.
type span struct{ start, end int }

// encode returns the content of the file. It is valid until the next call.
func (e *encoder) encode(a *Assignment) ([]byte, error) {
	start, err := json.Marshal(head{formatVersion, a.Version, a.Controller, a.Policy, a.Brokers, a.Slots, true})
	if err != nil {
		return nil, err
	}
	defer func() { clear(e.texts) }()
	size, err := e.encodeTopics(a.Topics())
	if err != nil {
		return nil, err
	}
	// Growing a large buffer step by step would leave five times its size as garbage.
	data := slices.Grow(e.spare.data[:0], len(start)+size+framing)
	data = append(data, start[:len(start)-1]...)
	data = append(data, `,"topics":[`...)
	lines := e.spare.lines[:0]
	for i, line := range e.texts {
		if i > 0 {
			data = append(data, ',')
		}
		data = append(data, '\n')
		lines = append(lines, span{len(data), len(data) + len(line)})
		data = append(data, line...)
	}
	data = append(data, "\n]"...)
	data = append(jsonsum.Close(data), '\n')
	e.last, e.spare = encoding{data, a.Topics(), lines}, e.last
	return data, nil
}

// encodeTopics sets e.texts, and returns their size with their separators.
func (e *encoder) encodeTopics(topics []*Topic) (size int, err error) {
	e.texts = slices.Grow(e.texts[:0], len(topics))
	next := 0 // the first topic of the last result that has not been passed
	for _, t := range topics {
		for next < len(e.last.topics) && e.last.topics[next] != t && compareTopics(e.last.topics[next], t) <= 0 {
			next++
		}
		var line []byte
		if next < len(e.last.topics) && e.last.topics[next] == t {
			line = e.last.data[e.last.lines[next].start:e.last.lines[next].end]
			next++
		} else if line, err = json.Marshal(t); err != nil {
			return 0, err
		}
		e.texts = append(e.texts, line)
		size += len(",\n") + len(line)
	}
	return size, nil
}
