package topicconfig

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

// maxValueBytes is what a text on the wire may have (Kafka's Short.MAX_VALUE). A list grows by what
// is appended, and a longer one could be neither sent to clients nor, in the end, read back from
// its manifest.
const maxValueBytes = math.MaxInt16

// CheckLength refuses a value that is too long for the wire. The error is a *configdef.ValueError
// with its beginning.
func CheckLength(name, text string) error {
	if len(text) <= maxValueBytes {
		return nil
	}
	return &configdef.ValueError{Name: name, Value: strings.ToValidUTF8(text[:60], "") + "…", Reason: fmt.Sprintf("Value is longer than %d bytes", maxValueBytes)}
}

var throttledReplica = regexp.MustCompile(`^[0-9]+:[0-9]+$`)

// throttledReplicas accepts the empty list, a single *, or pairs of partition and broker.
func throttledReplicas(_ string, v configdef.Value) (string, string) {
	list := v.List()
	if len(list) == 1 && list[0] == "*" {
		return "", ""
	}
	for _, element := range list {
		if !throttledReplica.MatchString(element) {
			return "[" + strings.Join(list, ", ") + "]", "Value must be * or a list of partition:broker pairs"
		}
	}
	return "", ""
}

// release matches the version names that a Kafka 3.7 accepts: three numbers below 1.0, two from
// there on, with a patch number or a feature level behind them.
var release = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(0\.(8\.[0-2]|9\.0|10\.[0-2]|11\.0)|1\.[01]|2\.[0-8]|3\.[0-8])(-IV[0-9]|\.[0-9.]+)?$`)
})

func formatVersion(_ string, v configdef.Value) (string, string) {
	if release().MatchString(v.Text()) {
		return "", ""
	}
	return v.Text(), "Version " + v.Text() + " is not a valid version"
}

// names refuses lists with empty elements, and with one twice.
func names(_ string, v configdef.Value) (string, string) {
	list := v.List()
	slices.Sort(list)
	if slices.Contains(list, "") || len(slices.Compact(list)) < len(v.List()) {
		return v.Text(), "Value must be a list of different names"
	}
	return "", ""
}

// selector accepts label=value, with each label once.
func selector(_ string, v configdef.Value) (string, string) {
	seen := map[string]bool{}
	for _, element := range v.List() {
		label, value, pair := strings.Cut(element, "=")
		if !pair || label == "" || value == "" || seen[label] {
			return v.Text(), "Value must be a list of label=value, with each label once"
		}
		seen[label] = true
	}
	return "", ""
}
