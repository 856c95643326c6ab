package memo_test

import (
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/memo"
)

func TestIndexIsBuiltOnceForEachSlice(t *testing.T) {
	var index memo.Index[string]
	visited := 0
	initial := func(word *string) string {
		visited++
		return (*word)[:1]
	}
	words := []string{"ab", "b", "aa", "c", "ac"}
	for _, step := range []struct {
		name    string
		list    []string
		key     string
		want    []string
		visited int
	}{
		{"first search", words, "a", []string{"ab", "aa", "ac"}, 5},
		{"same slice", words, "b", []string{"b"}, 0},
		{"unknown key", words, "d", nil, 0},
		{"shorter slice", words[:3], "a", []string{"ab", "aa"}, 3},
		{"other slice of that length", words[1:4], "a", []string{"aa"}, 3},
		{"empty slice", nil, "a", nil, 0},
	} {
		visited = 0
		if got := index.Find(step.list, initial, step.key); !slices.Equal(got, step.want) || visited != step.visited {
			t.Errorf("%s: found %v after %d visits, want %v after %d", step.name, got, visited, step.want, step.visited)
		}
	}
}
