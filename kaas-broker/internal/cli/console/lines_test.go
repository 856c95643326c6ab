package console_test

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/console"
)

func join(input io.Reader) string {
	var all []string
	for line, err := range console.Lines(input)(1<<20, func(string) {}) {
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
		"a\x00b\x00":                                   "a\x00b\x00", // UTF-16 without a byte order mark is binary data
		"\xff\xfe\x00\x00a\x00\x00\x00":                "it begins as UTF-16 text, but is not valid; save text as UTF-8, and send binary data with --file",
		"\xfe\xff\x00a\x00\n\x00b":                     "a|b",
		"\xff\xfea\x00\n\x00b":                         "a|it begins as UTF-16 text, but is not valid; save text as UTF-8, and send binary data with --file",
	} {
		if got := join(strings.NewReader(input)); got != want {
			t.Errorf("%q: got %q, want %q", input, got, want)
		}
		if got := join(iotest.OneByteReader(strings.NewReader(input))); got != want {
			t.Errorf("%q, byte by byte: got %q, want %q", input, got, want)
		}
	}
}

func TestLinesEndAnywhereInABlock(t *testing.T) {
	var lines []string
	for length := 4090; length < 4100; length++ {
		lines = append(lines, strings.Repeat("x", length), "", strings.Repeat("y", 16*length))
	}
	for _, end := range []string{"\n", "\r", "\r\n"} {
		if got := join(strings.NewReader(strings.Join(lines, end))); got != strings.Join(lines, "|") {
			t.Errorf("the lines that end with %q have changed", end)
		}
	}
}

type endless struct{}

func (endless) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

func TestEndlessLine(t *testing.T) {
	if got := join(io.MultiReader(strings.NewReader("a\n"), endless{})); got != "a|line 2 has more than 1048576 bytes (MESSAGE_TOO_LARGE)" {
		t.Errorf("got %.100q", got)
	}
}

func TestLinesWarnOfInputThatIsNotText(t *testing.T) {
	for name, tc := range map[string]struct{ input, want string }{
		"LF":                   {"a\tb\n\nç", ""},
		"CRLF":                 {"\ufeff\r\na\r\n\x1a", ""},
		"CR":                   {"a\rb\r", ""},
		"colored log":          {"\x1b[31merror\x1b[0m\n", ""},
		"Protobuf":             {"\x08\x01\x12\x03ada", "line 1 is not text"},
		"Protobuf with text":   {"\n$550e8400-e29b-41d4-a716-446655440000", "begins with a line end"},
		"Protobuf with an ESC": {"a\n\x1babcdefghijklmnopqrstuvwxyz!", "line 2 is not text"},
		"Avro string":          {"\x0ahello", "begins with a line end"},
		"schema id":            {"\x00\x00\x00\x00\x01\x06ada", "line 1 is not text"},
		"NUL in a later line":  {"a\nb\x00\nc\x00\n", "line 2 is not text"},
		"gzip":                 {"\x1f\x8b\x08\x00", "line 1 is not text"},
		"NUL after 16 bytes":   {"0123456789abcdé\x00 and more text\n", "line 1 is not text"},
		"NUL after a tab":      {"0123456\t89abcdefghi\x00\n", "line 1 is not text"},
		"Latin-1":              {"caf\xe9\n", "line 1 is not UTF-8"},
		"CR within a line":     {"a\rb\n", "a CR without an LF"},
		"CR at the end":        {"a\nb\r", "a CR without an LF"},
		"16-bit numbers":       {"a\x00b\x00", "line 1 is not text"},
		"UTF-16":               {"\xfe\xff\x00a", "converted from UTF-16"},
	} {
		var warnings []string
		for _, err := range console.Lines(strings.NewReader(tc.input))(100, func(text string) { warnings = append(warnings, text) }) {
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		named := len(warnings) == 1 && strings.Contains(warnings[0], tc.want) && strings.Contains(warnings[0], "--file")
		if tc.want == "" && len(warnings) > 0 || tc.want != "" && !named {
			t.Errorf("%s: got %q, want %q", name, warnings, tc.want)
		}
	}
}
