package main

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
)

// escaped shows line breaks, terminal codes and bidirectional controls as Go's escapes. Paths and
// the names of files are chosen by whoever can write to the volume.
func escaped(text string) string {
	var out strings.Builder
	for _, char := range text {
		if unicode.IsGraphic(char) {
			out.WriteRune(char)
		} else {
			out.WriteString(strings.Trim(strconv.QuoteRune(char), "'"))
		}
	}
	return out.String()
}

// jsonEscaper escapes the characters that encoding/json leaves raw although they are not graphic.
type jsonEscaper struct{ out io.Writer }

func (e jsonEscaper) Write(p []byte) (int, error) {
	var out strings.Builder
	for _, char := range string(p) {
		if char < unicode.MaxASCII || unicode.IsGraphic(char) {
			out.WriteRune(char)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, char) {
			fmt.Fprintf(&out, `\u%04x`, unit)
		}
	}
	if _, err := io.WriteString(e.out, out.String()); err != nil {
		return 0, err
	}
	return len(p), nil
}
