// Package jsonscan reads JSON in exactly the form that this module writes, many times faster than
// encoding/json. Clients wait for a replay, which decodes every record of a slot. A caller falls
// back on encoding/json for any other form.
package jsonscan

import (
	"bytes"
	"strconv"
	"unicode/utf8"
)

// Scanner reads one piece after the other. The first that does not fit fails all.
type Scanner struct {
	rest   []byte
	failed bool
}

// New returns a scanner of b.
func New(b []byte) Scanner { return Scanner{rest: b} }

// Has reports whether prefix comes next.
func (s *Scanner) Has(prefix string) bool {
	return len(s.rest) >= len(prefix) && string(s.rest[:len(prefix)]) == prefix
}

// End reports whether every piece has fit, and only the object's end is left.
func (s *Scanner) End() bool { return !s.failed && string(s.rest) == "}" }

func (s *Scanner) skip(prefix string) {
	if !s.Has(prefix) {
		s.failed, s.rest = true, nil
		return
	}
	s.rest = s.rest[len(prefix):]
}

// Text reads a string after a prefix that includes its quote. The result aliases the input. A
// string that is not plain fails.
func (s *Scanner) Text(prefix string) []byte {
	s.skip(prefix)
	text, rest, found := bytes.Cut(s.rest, []byte{'"'})
	s.rest, s.failed = rest, s.failed || !found || !IsPlain(text)
	return text
}

// Number reads a signed integer of so many bits after a prefix.
func (s *Scanner) Number(prefix string, bits int) int64 {
	s.skip(prefix)
	end := 0
	for end < len(s.rest) && (s.rest[end] == '-' || (s.rest[end] >= '0' && s.rest[end] <= '9')) {
		end++
	}
	n, err := strconv.ParseInt(string(s.rest[:end]), 10, bits)
	s.rest, s.failed = s.rest[end:], s.failed || err != nil
	return n
}

// IsPlain reports whether a string is ASCII that needs no escapes.
func IsPlain[T string | []byte](s T) bool {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c == '"' || c == '\\' || c >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
