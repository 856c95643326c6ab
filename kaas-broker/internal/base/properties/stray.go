package properties

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A value that is spread over lines without backslashes becomes stray keys. Such values are mostly
// private keys and passwords, so messages must not quote those keys.

const pemBegin, pemEnd = "-----BEGIN ", "-----END "

var (
	errLoosePEM = fmt.Errorf("%w: the PEM block that begins here is not the value of one key; "+
		"write it after the =, and end each of its lines but the last with a backslash", ErrSyntax)

	propertyName = regexp.MustCompile(`^[a-z][a-z0-9_-]*(\.[a-z0-9_-]+)+$`)
)

// IsProperty reports whether a key and its value look like a property of Kafka, and not like a stray
// line. Only then may a message quote a key that is unknown.
func IsProperty(key, value string) bool { return value != "" && propertyName.MatchString(key) }

// isLoosePEM reports whether an entry begins a PEM block that it does not end, or that has no key.
func isLoosePEM(entry string) bool { return hasOpenPEM(entry) || strings.HasPrefix(entry, pemBegin) }

func hasOpenPEM(entry string) bool {
	return strings.LastIndex(entry, pemBegin) > strings.LastIndex(entry, pemEnd)
}

// restOfPEM counts the lines up to the end of an open block, or all if it has no end.
func restOfPEM(lines []string) int {
	if last := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, pemEnd) }); last >= 0 {
		return last + 1
	}
	return len(lines)
}
