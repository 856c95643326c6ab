package assignment

import (
	"encoding/json"

	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
)

// encoder writes assignments with one topic per line, to keep the file readable. Most topics are
// unchanged in the next assignment, so it copies their lines from its last result.
type encoder struct{ last, spare encoding }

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
	data := append(e.spare.data[:0], start[:len(start)-1]...)
	data = append(data, `,"topics":[`...)
	lines := e.spare.lines[:0]
	next := 0 // the first topic of the last result that has not been passed
	for i, t := range a.Topics() {
		for next < len(e.last.topics) && e.last.topics[next] != t && compareTopics(e.last.topics[next], t) <= 0 {
			next++
		}
		var line []byte
		if next < len(e.last.topics) && e.last.topics[next] == t {
			line = e.last.data[e.last.lines[next].start:e.last.lines[next].end]
			next++
		} else if line, err = json.Marshal(t); err != nil {
			return nil, err
		}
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
