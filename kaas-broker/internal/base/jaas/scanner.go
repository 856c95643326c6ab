package jaas

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

// Comment matches a line of a JAAS file that is a comment, or ends in one after an entry.
var Comment = regexp.MustCompile(`^\s*[/*]|[;{]\s*/[/*]`)

// scanner splits a text as Java's StreamTokenizer does.
type scanner struct {
	rest           string
	endedInComment bool
}

func (s *scanner) accept(prefix string) (found bool) {
	s.rest, found = strings.CutPrefix(s.rest, prefix)
	return found
}

// skipSpace skips blanks and comments. For Java a single slash starts a line comment too.
func (s *scanner) skipSpace() {
	for {
		s.rest = strings.TrimLeftFunc(s.rest, func(char rune) bool { return char <= ' ' })
		switch {
		case s.accept("/*"):
			_, s.rest, _ = strings.Cut(s.rest, "*/")
		case s.accept("/"):
			s.rest = s.rest[indexOrEnd(s.rest, "\r\n"):]
		default:
			return
		}
		s.endedInComment = s.rest == ""
	}
}

func indexOrEnd(text, chars string) int {
	if at := strings.IndexAny(text, chars); at >= 0 {
		return at
	}
	return len(text)
}

// token reads a quoted string, or a word that also ends at any of the separators.
func (s *scanner) token(separators string) (string, error) {
	first, _ := utf8.DecodeRuneInString(s.rest)
	switch {
	case first == '"' || first == '\'':
		return s.quoted()
	case strings.ContainsRune("“”„‘’«", first):
		return "", fmt.Errorf("%c is a typographic quote; write \"", first)
	}
	end := 0
	for ; end < len(s.rest); end++ {
		rest := s.rest[end:]
		if rest[0] <= ' ' || strings.ContainsRune(`;"'`+separators, rune(rest[0])) || startsComment(rest) {
			break
		}
	}
	word := s.rest[:end]
	s.rest = s.rest[end:]
	return word, nil
}

// startsComment reports whether a slash inside a word ends the word. Where a single slash would hide
// the semicolon, Java refuses the entry, so here it belongs to the word.
func startsComment(text string) bool {
	const lookahead = 256 // keeps the scan linear
	return text[0] == '/' && (strings.HasPrefix(text, "//") || strings.HasPrefix(text, "/*") ||
		strings.ContainsAny(text[:min(len(text), lookahead)], "\r\n"))
}

// quoted reads a string up to its quote or, as Java does, the end of the line.
func (s *scanner) quoted() (string, error) {
	quote, text := s.rest[0], s.rest[1:]
	var value strings.Builder
	for len(text) > 0 {
		char := text[0]
		text = text[1:]
		switch {
		case char == quote || char == '\n' || char == '\r':
			s.rest = text
			return value.String(), nil
		case char == '\\' && len(text) > 0:
			text = unescape(&value, text)
		default:
			value.WriteByte(char)
		}
	}
	return "", fmt.Errorf("a closing %c is missing; in a properties file, a backslash in a value is written as four", quote)
}

// unescape writes the character that follows a backslash, and returns the rest of the text.
func unescape(value *strings.Builder, text string) (rest string) {
	var code rune
	digits := 0
	for ; digits < min(3, len(text)) && text[digits] >= '0' && text[digits] <= '7' && code < 0o40; digits++ {
		code = code<<3 | rune(text[digits]-'0')
	}
	if digits > 0 {
		value.WriteRune(code)
		return text[digits:]
	}
	if at := strings.IndexByte("abfnrtv", text[0]); at >= 0 {
		value.WriteByte("\a\b\f\n\r\t\v"[at])
	} else {
		value.WriteByte(text[0])
	}
	return text[1:]
}
