// Package secrets keeps credentials out of messages that quote what a user has written.
//
// A message about a value that is known to be secret must not quote it at all. This package is for the
// secrets that end up elsewhere: in a URL, or in the wrong setting.
package secrets

import (
	"regexp"
	"sync"
)

const (
	hidden = "[hidden]"
	names  = `(?i)(?:password|passwd|passphrase|secret|token|user\.info)`

	// A secret may contain a quote that nobody has escaped. So a quoted one ends at the last quote of
	// its line, and a bare one only at a quote that also ends a word.
	quotedValue = `\\?"(?:.*"\S*|.*)|'(?:.*'\S*|.*)`
	bareValue   = `[^\s"]+(?:"[^\s":,;]\S*)?`
)

var (
	name       = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(names) })
	privateKey = regexp.MustCompile(`(?s)-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----.*?(?:-----END [A-Z0-9 ]*-----|$)`)
	// A password may have an @ or a slash, so the user information ends at the last @ of the word.
	userInfo = regexp.MustCompile(`://\S*@`)
	// The users of a JAAS entry are options with the prefix user_.
	assignment = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`((?:` + names + `|\buser_)\w*(?:\s*=\s*|:))(?:` + quotedValue + `|` + bareValue + `)`)
	})
)

// Hide returns a text without its private keys, the credentials in its URLs, and the values that it
// assigns to names such as password.
func Hide(text string) string {
	text = privateKey.ReplaceAllString(text, hidden)
	text = userInfo.ReplaceAllString(text, "://"+hidden+"@")
	return assignment().ReplaceAllString(text, "${1}"+hidden)
}

// Named reports whether a text has the name of a secret, so that what follows it must not be quoted.
func Named(text string) bool { return name().MatchString(text) }
