// Package printable makes text that others have chosen, such as the name of a user, safe to print.
// It escapes line breaks, terminal escape codes, bidirectional controls and every other character
// that is not graphic, so that such text cannot forge a line or change how its neighbors look.
//
// [Text] escapes one string. [Lines], [JSON] and [Console] escape all that a command or a logger
// writes.
package printable

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/rs/zerolog"
)

// Text returns s with Go's escapes, such as \n, \x1b and \u202e, in place of characters that are not
// graphic and of bytes that are not UTF-8. Escaping twice changes nothing more.
func Text(s string) string {
	var text strings.Builder
	for len(s) > 0 {
		char, length := utf8.DecodeRuneInString(s)
		if unicode.IsGraphic(char) && (char != utf8.RuneError || length > 1) {
			text.WriteString(s[:length])
		} else {
			text.WriteString(strings.Trim(strconv.Quote(s[:length]), `"`))
		}
		s = s[length:]
	}
	return text.String()
}

// Lines returns a writer that makes one line of each write: it applies Text to all but a final
// line break.
func Lines(out io.Writer) io.Writer {
	return escaper{out, func(p []byte) []byte {
		line, ended := strings.CutSuffix(string(p), "\n")
		if line = Text(line); ended {
			line += "\n"
		}
		return []byte(line)
	}}
}

// JSON returns a writer for JSON that also escapes the characters that encoders leave raw, such as
// bidirectional controls. The values stay the same. Each write must hold whole characters.
func JSON(out io.Writer) io.Writer { return escaper{out, escapeJSON} }

func escapeJSON(p []byte) []byte {
	var escaped []byte
	copied := 0
	for at := 0; at < len(p); {
		char, length := utf8.DecodeRune(p[at:])
		if char >= unicode.MaxASCII && !unicode.IsGraphic(char) {
			escaped = append(escaped, p[copied:at]...)
			for _, unit := range utf16.AppendRune(nil, char) {
				escaped = fmt.Appendf(escaped, `\u%04x`, unit)
			}
			copied = at + length
		}
		at += length
	}
	if copied == 0 {
		return p
	}
	return append(escaped, p[copied:]...)
}

type escaper struct {
	out    io.Writer
	escape func([]byte) []byte
}

func (e escaper) Write(p []byte) (int, error) {
	if _, err := e.out.Write(e.escape(p)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Console returns w so that it escapes messages and structured fields, which zerolog prints raw.
func Console(w zerolog.ConsoleWriter) zerolog.ConsoleWriter {
	w.FormatFieldValue = func(value any) string { return Text(fmt.Sprintf("%s", value)) }
	w.FormatPrepare = func(event map[string]any) error {
		if message, ok := event[zerolog.MessageFieldName].(string); ok {
			event[zerolog.MessageFieldName] = Text(message)
		}
		return nil
	}
	return w
}
