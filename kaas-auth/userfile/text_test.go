package userfile_test

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

func inUTF16(text string, order binary.AppendByteOrder) string {
	var data []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		data = order.AppendUint16(data, unit)
	}
	return string(data)
}

func inUTF32(text string, order binary.AppendByteOrder) string {
	var data []byte
	for _, char := range text {
		data = order.AppendUint32(data, uint32(char))
	}
	return string(data)
}

// saved returns a text in each way that editors save it.
func saved(text string) map[string]string {
	windows := "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n")
	return map[string]string{
		"clean":                 text,
		"CRLF and mark":         windows,
		"CR":                    strings.ReplaceAll(text, "\n", "\r"),
		"two marks":             "\ufeff\ufeff" + text,
		"UTF-16LE":              inUTF16(windows, binary.LittleEndian),
		"UTF-16BE":              inUTF16(windows, binary.BigEndian),
		"UTF-16LE without mark": inUTF16(text, binary.LittleEndian),
		"UTF-16BE without mark": inUTF16(text, binary.BigEndian),
		"UTF-32LE":              inUTF32(windows, binary.LittleEndian),
		"UTF-32BE":              inUTF32(windows, binary.BigEndian),
	}
}

func TestText(t *testing.T) {
	const want = "a=é🚀\nb=2\n"
	files := saved(want)
	files["concatenated"] = "\ufeffa=é🚀\n\ufeffb=2\n"
	for name, data := range files {
		if got, err := userfile.Text([]byte(data)); got != want || err != nil {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
	if got, err := userfile.Text([]byte("a=\xe9\nb=é\n")); got != "a=é\nb=é\n" || err != nil {
		t.Errorf("Latin-1 beside UTF-8: got %q, %v", got, err)
	}
}

func TestTextRefuses(t *testing.T) {
	for name, data := range map[string]string{
		"zero byte":       "one\ntwo\x00",
		"cut UTF-16":      inUTF16("\ufeffone\ntwo", binary.LittleEndian) + "x",
		"half a pair":     inUTF16("\ufeffone\n", binary.LittleEndian) + "\x3d\xd8a\x00",
		"appended UTF-16": "one\n" + inUTF16("\ufefftwo", binary.LittleEndian),
	} {
		if _, err := userfile.Text([]byte(data)); !errors.Is(err, userfile.ErrNotText) || !strings.Contains(err.Error(), "line 2") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestPassword(t *testing.T) {
	files := saved("pä ss\n")
	files["no line end"], files["empty lines"], files["Latin-1"] = "pä ss", "\npä ss \t\n \n\n", "p\xe4 ss\n"
	for name, data := range files {
		if got, err := userfile.Password([]byte(data)); got != "pä ss" || err != nil {
			t.Errorf("%s: got %q, %v", name, string(got), err)
		}
	}
	for data, want := range map[string]string{
		"\ufeff\r\n": "empty", "\thunter2": "blank", "hunter2\u00a0": "blank",
		"hunter2\nmore": "one line", "hunter2\x1b": "control", "hunter2\x80": "UTF-8",
	} {
		if _, err := userfile.Password([]byte(data)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want %q", data, err, want)
		}
	}
}

func FuzzText(f *testing.F) {
	for _, data := range saved("a=é🚀\n") {
		f.Add([]byte(data))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if text, _ := userfile.Text(data); !utf8.ValidString(text) || strings.ContainsAny(text, "\r\x00") {
			t.Errorf("decoded as %q", text)
		}
		userfile.Certificates(data)
	})
}
