package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestNamesAreEscaped(t *testing.T) {
	const name = "a\nsound\x1b[2J\u202e"
	root := writeLog(t, "0")
	partition := filepath.Join(root, name)
	if err := os.Rename(filepath.Join(root, "0"), partition); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"dump", partition}, {"verify", root}, {"verify", "--json", root}, {"dump", partition + "x"}} {
		_, out, problems := call(args...)
		if said := out + problems; !strings.Contains(said, `a\nsound`) || strings.ContainsAny(said, "\x1b\u202e") {
			t.Errorf("%q printed %q", args, said)
		}
	}
}
