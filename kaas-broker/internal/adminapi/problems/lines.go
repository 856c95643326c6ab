package problems

import (
	"fmt"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Lines prepares a result of Merge for display. Each message becomes the problem's whole line, and
// a problem that several brokers report becomes one line that names them all.
func Lines(merged []declare.Problem) (lines []declare.Problem) {
	var brokers string
	for i, p := range merged {
		if i > 0 && p.Kind.Class().Scope == declare.ScopeBroker && compareSubjects(merged[i-1], p) == 0 {
			brokers += fmt.Sprint(", ", p.Broker)
			lines[len(lines)-1].Message = "brokers " + brokers + ": " + p.Message
			continue
		}
		brokers, p.Message = strconv.Itoa(int(p.Broker)), p.Line()
		lines = append(lines, p)
	}
	return lines
}
