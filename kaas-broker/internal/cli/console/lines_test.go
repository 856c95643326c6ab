package console_test

import (
	"io"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/console"
)

func join(input io.Reader) string {
	var all []string
	for line, err := range console.Lines(input) {
		if err != nil {
			line = []byte(err.Error())
		}
		all = append(all, string(line))
	}
	return strings.Join(all, "|")
}

func TestLines(t *testing.T) {
	for input, want := range map[string]string{
		"":                  "",
		"a \r\n\nb":         "a ||b",
		"\ufeffa\r\nb\r\n":  "a|b",
		"\xff\n\xe9\x1b[2J": "\xff|\xe9\x1b[2J",
		"\xff\xfe\xe9\x00\r\x00\n\x00\x3d\xd8\x80\xde": "é|🚀",
		"a\rb\r\rc\r\n\nd\r":                           "a|b||c||d",
		"\ufeffa\n\ufeffb\n":                           "a|b", // two files, joined
		"a\r\n\x1a":                                    "a",
		"a\x00b\n":                                     "a\x00b",
		"abcd\x00\nefgh\x00\n":                         "abcd\x00|efgh\x00", // padded to a fixed width
		"\x00\x01\x00\x00\x00\n":                       "\x00\x01\x00\x00\x00",
		"\x36\x04\r\x00\n\x00b\x00":                    "ж|b", // without a byte order mark
		"\x00a\x00\n\x00b":                             "a|b",
		"a\x00b\x00":                                   "ab",
		"\xff\xfe\x00\x00\x80\xf6\x01\x00\n\x00\x00\x00b\x00\x00\x00": "🚀|b",
		"\x00\x00\x04\x36\x00\x00\x00\n\x00\x00\x00b":                 "ж|b",
		"a\x00\x00\x00\r\x00\x00\x00\n\x00\x00\x00":                   "a",
		"\x00\x00\x00a\x00\x00\x00b":                                  "\x00\x00\x00a\x00\x00\x00b", // two numbers
		"\x00\x00\xfe\xff\x00\x00\x00a":                               "a",
		"\xfe\xff\x00a\x00\n\x00b":                                    "a|b",
		"\xff\xfea\x00\n\x00b":                                        "a|it begins as UTF-16 or UTF-32 text, but is not valid; save it as UTF-8",
	} {
		if got := join(strings.NewReader(input)); got != want {
			t.Errorf("%q: got %q, want %q", input, got, want)
		}
	}
}

type endless struct{}

func (endless) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

func TestEndlessLine(t *testing.T) {
	if got := join(io.MultiReader(strings.NewReader("a\n"), endless{})); got != "a|line 2 is longer than the limit of 1 MiB" {
		t.Errorf("got %.100q", got)
	}
}
