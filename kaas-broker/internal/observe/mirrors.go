package observe

import (
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/mirror/mirrorapi"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// mirrorProblems has one problem for each mirror that has failed. A source that is down is none:
// the mirror goes on by itself.
func mirrorProblems(mirrors []mirrorapi.Status) (all []declare.Problem) {
	for _, m := range mirrors {
		if m.State != mirrorapi.Failed {
			continue
		}
		topic, cause := "", m.SourceError
		if i := slices.IndexFunc(m.Topics, func(t mirrorapi.Topic) bool { return t.State == mirrorapi.Failed }); i >= 0 {
			topic, cause = m.Topics[i].Name, "topic "+m.Topics[i].Name+": "+m.Topics[i].Note
		}
		all = append(all, declare.Problem{
			Topic: topic, Message: fmt.Sprintf(`mirror %[1]s has failed: %[2]s. Run "kaas mirror describe %[1]s" to see all topics.`, m.Name, cause),
		})
	}
	return all
}
