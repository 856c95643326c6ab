package ledger

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestCommits(t *testing.T) {
	for name, test := range map[string]struct {
		fetched  map[int32]Commit
		forget   int64
		violated bool
	}{
		"the last commit":      {fetched: map[int32]Commit{0: {7, "second"}}},
		"a later commit":       {fetched: map[int32]Commit{0: {9, "in flight"}}},
		"an abandoned attempt": {fetched: map[int32]Commit{0: {5, "abandoned"}}},
		"a forgotten attempt":  {fetched: map[int32]Commit{0: {3, "first"}}, forget: 4},
		"an earlier commit":    {fetched: map[int32]Commit{0: {3, "first"}}, forget: 3, violated: true},
		"a refused attempt":    {fetched: map[int32]Commit{0: {4, "refused"}}, violated: true},
		"no commit":            {violated: true},
	} {
		t.Run(name, func(t *testing.T) {
			violated := false
			c := NewCommits(func(string, ...any) { violated = true })
			c.Answer("first", map[int32]kgo.EpochOffset{0: {Offset: 3}})
			c.Answer("refused", nil)
			c.Answer("second", map[int32]kgo.EpochOffset{0: {Offset: 7}})
			c.Forget(test.forget)
			c.Fetched(c.Highest(), test.fetched)
			if violated != test.violated {
				t.Errorf("violated: %t, want %t", violated, test.violated)
			}
		})
	}
}
