package problems

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

const unknownReason = "it has stopped, or its heartbeats do not reach the controller"

// Fenced is the problem of a fenced broker. `kaas status` finds it on Apache Kafka too. Only the active
// controller knows the reason, and all others pass none.
func Fenced(node int32, reason string) declare.Problem {
	return declare.Problem{Kind: declare.BrokerFenced, Message: fmt.Sprintf("broker %d is fenced: %s", node, cmp.Or(reason, unknownReason))}
}

// withoutGuesses drops the problems of a fenced broker that lack a reason, if another one has it.
func withoutGuesses(all []declare.Problem) []declare.Problem {
	explained := map[string]bool{}
	for _, p := range all {
		if subject, reason, _ := strings.Cut(p.Message, ": "); p.Kind == declare.BrokerFenced && reason != unknownReason {
			explained[subject+": "+unknownReason] = true
		}
	}
	return slices.DeleteFunc(all, func(p declare.Problem) bool { return explained[p.Message] })
}
