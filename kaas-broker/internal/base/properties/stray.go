package properties

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// A value that is spread over lines without backslashes becomes stray keys. Such values are mostly
// private keys and passwords, so messages must not quote those keys.

const pemBegin, pemEnd = "-----BEGIN ", "-----END "

// secretName matches the end of the name of a setting whose value is secret.
const secretName = `\.(?:password|passphrase|secret|token|jaas\.config|user\.info|key\.pem|(?:keystore|secret|master)\.key)`

var (
	errLoosePEM = fmt.Errorf("%w: the PEM block that begins here is not the value of one key; "+
		"write it after the =, and end each of its lines but the last with a backslash", ErrSyntax)
	errJoinedSecret = fmt.Errorf("%w: the value has a secret setting in it; begin that on a line of its own, "+
		"and remove any backslash from the end of the line before", ErrSyntax)

	secretKey     = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?i)` + secretName + `$`) })
	secretSetting = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?i)` + secretName + `(?:\s*=|\s*:\s)`) })

	propertyName = regexp.MustCompile(`^[a-z][a-z0-9_-]*(\.[a-z0-9_-]+)+$`)
)

// IsProperty reports whether a key and its value look like a property of Kafka, and not like a stray
// line. Only then may a message quote a key that is unknown.
func IsProperty(key, value string) bool { return value != "" && propertyName.MatchString(key) }

// hasJoinedSecret reports whether a secret setting has become part of the value of an ordinary one, by a
// stray backslash or a missing line break. Ordinary values appear in logs, and in the names of directories.
func hasJoinedSecret(entry Entry) bool {
	return secretSetting().MatchString(entry.Literal) && !secretKey().MatchString(entry.Key)
}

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
