package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestChecklistPage(t *testing.T) {
	const (
		page  = "../../../../docs/operate/production.md"
		begin = "<!-- generated from kaas-broker/internal/cli/doctor/checks.go -->\n"
		end   = "<!-- end of the generated list -->\n"
	)
	if _, err := os.Stat(filepath.Dir(page)); errors.Is(err, fs.ErrNotExist) {
		t.Skip("the manual is not part of this module")
	}
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	got := strings.ReplaceAll(string(text), "\r\n", "\n")
	before, rest, _ := strings.Cut(got, begin)
	_, after, found := strings.Cut(rest, end)
	if !found {
		t.Fatalf("%s lacks the markers of its generated list", page)
	}
	want := before + begin + "\n"
	for _, c := range checks() {
		link := strings.TrimPrefix("../"+c.page, "../operate/")
		want += fmt.Sprintf("- [`%s`](%s): %s\n", c.name, link, c.goal)
	}
	want += "\n" + end + after
	if os.Getenv("KAAS_RECORD") != "" {
		if err := os.WriteFile(page, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if got != want {
		t.Errorf("%s is stale: run make generate-tables", page)
	}
}
