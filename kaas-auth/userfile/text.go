package userfile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrNotText means that a file is binary, or damaged in its encoding.
var ErrNotText = errors.New("not a text file")

const (
	byteOrderMark = "\ufeff"
	replacement   = string(utf8.RuneError)
)

// Text decodes UTF-8, and UTF-16 with a byte order mark. Every line of the result ends in "\n". A byte
// order mark is dropped at the start of any line, because files get concatenated. The error wraps
// ErrNotText, and names a line without quoting it.
func Text(data []byte) (string, error) { return TextWithComments(data, nil) }

// TextWithComments is Text for a format with comments, which may be in another encoding such as
// Latin-1. comment matches a line up to the start of its comment.
func TextWithComments(data []byte, comment *regexp.Regexp) (string, error) {
	text, _, err := transform.String(unicode.BOMOverride(transform.Nop), string(data))
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrNotText, err)
	}
	if len(data) > 0 && data[0] >= 0xfe {
		// The decoder of UTF-16 replaces damage in silence. An invalid byte makes the check below find it.
		text = strings.ReplaceAll(text, replacement, "\xff")
	}
	var clean strings.Builder
	number := 0
	for line := range strings.Lines(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)) {
		number++
		line = strings.TrimLeft(line, byteOrderMark)
		if strings.Contains(line, "\x00") {
			return "", fmt.Errorf("%w: line %d has a zero byte; save it as UTF-8", ErrNotText, number)
		}
		if !utf8.ValidString(line) {
			if comment == nil || !comment.MatchString(line[:strings.IndexRune(line, utf8.RuneError)]) {
				return "", fmt.Errorf("%w: line %d is not UTF-8; save it as UTF-8", ErrNotText, number)
			}
			line = strings.ToValidUTF8(line, replacement)
		}
		clean.WriteString(line)
	}
	return clean.String(), nil
}
