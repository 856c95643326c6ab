package printable_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"unicode"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
)

const hostile = "a\nb\r\x1b[2J\x7f\u009b\u202e\u2028\U000e0041z"

func TestText(t *testing.T) {
	for text, want := range map[string]string{
		hostile:              `a\nb\r\x1b[2J\x7f\u009b\u202e\u2028\U000e0041z`,
		"tab\t\xff":          `tab\t\xff`,
		`CN=Zoë "Z" 李\, 🚀 �`: `CN=Zoë "Z" 李\, 🚀 �`,
	} {
		if got := printable.Text(text); got != want || printable.Text(got) != want {
			t.Errorf("%q prints as %s, want %s", text, got, want)
		}
	}
}

func TestLines(t *testing.T) {
	var out strings.Builder
	fmt.Fprintln(printable.Lines(&out), "no user", "a\nb")
	if want := "no user a\\nb\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

func TestJSONKeepsValues(t *testing.T) {
	var out strings.Builder
	if err := json.NewEncoder(printable.JSON(&out)).Encode(hostile + "é"); err != nil {
		t.Fatal(err)
	}
	oneLine(t, out.String())
	var back string
	if err := json.Unmarshal([]byte(out.String()), &back); err != nil || back != hostile+"é" {
		t.Errorf("read back %q, %v", back, err)
	}
}

func TestConsole(t *testing.T) {
	var out strings.Builder
	log := zerolog.New(printable.Console(zerolog.ConsoleWriter{Out: &out, NoColor: true}))
	log.Warn().Str("user", hostile).Strs("groups", []string{hostile}).Int("count", 7).Err(errors.New(hostile)).Msg(hostile)
	oneLine(t, out.String())
	if !strings.Contains(out.String(), "count=7") {
		t.Errorf("the number is missing: %s", &out)
	}
}

func oneLine(t *testing.T, text string) {
	t.Helper()
	line, ended := strings.CutSuffix(text, "\n")
	if !ended || strings.ContainsFunc(line, func(char rune) bool { return !unicode.IsGraphic(char) }) {
		t.Errorf("not one printable line: %q", text)
	}
}
