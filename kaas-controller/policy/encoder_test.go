package policy_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestFileHasTheACLsAfterEachKindOfChange(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	files := vfs.NewMem(1 << 20)
	store := open(t, files, policy.Options{})
	var published []*policy.Policy
	var wanted [][]auth.Rule
	for i := range 200 {
		var want []auth.Rule
		p, err := store.Change(t.Context(), func(next *policy.Policy) error {
			next.Rules = slices.DeleteFunc(next.Rules, func(auth.Rule) bool { return random.IntN(8) == 0 || i%50 == 49 })
			if random.IntN(5) == 0 {
				slices.Reverse(next.Rules)
			}
			for n := range random.IntN(4) {
				must.Succeed(t, allow(fmt.Sprintf(`user "%d" <%d>`, i, n))(next))
			}
			want = slices.Clone(next.Rules)
			return nil
		})
		must.Succeed(t, err)
		stored, err := policy.Read(root(t, files))
		must.Succeed(t, err)
		if !slices.Equal(stored.Rules, want) {
			t.Fatalf("change %d: the file has %v, want %v", i, stored.Rules, want)
		}
		published, wanted = append(published, p), append(wanted, want)
	}
	for i, p := range published {
		if !slices.Equal(p.Rules, wanted[i]) {
			t.Fatalf("a later change has modified the ACLs of change %d", i)
		}
	}
}
