package userfile_test

import (
	"encoding/binary"
	"errors"
	"regexp"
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
		"clean":         text,
		"CRLF and mark": windows,
		"CR":            strings.ReplaceAll(text, "\n", "\r"),
		"two marks":     "\ufeff\ufeff" + text,
		"UTF-16LE":      inUTF16(windows, binary.LittleEndian),
		"UTF-16BE":      inUTF16(windows, binary.BigEndian),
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
}

func TestOnlyCommentsMayBeLatin1(t *testing.T) {
	comment := regexp.MustCompile(`#`)
	if got, err := userfile.TextWithComments([]byte("a=é # \xe9\nb=é\n"), comment); got != "a=é # \ufffd\nb=é\n" || err != nil {
		t.Errorf("a comment: got %q, %v", got, err)
	}
	if _, err := userfile.TextWithComments([]byte("#\xe9\na=\xe9 # b\n"), comment); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("a value: got %v", err)
	}
}

func TestOtherEncodingsAreRefused(t *testing.T) {
	for _, order := range []binary.AppendByteOrder{binary.LittleEndian, binary.BigEndian} {
		for _, data := range []string{inUTF16("a=1\n", order), inUTF32("a=1\n", order), inUTF32("\ufeffa=1\n", order)} {
			if _, err := userfile.Text([]byte(data)); !errors.Is(err, userfile.ErrNotText) {
				t.Errorf("%q: got %v", data, err)
			}
		}
	}
}

func TestTextRefuses(t *testing.T) {
	for name, data := range map[string]string{
		"Latin-1":         "one\ntw\xf6",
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
	files["no line end"], files["empty lines"] = "pä ss", "\npä ss \t\n \n\n"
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
