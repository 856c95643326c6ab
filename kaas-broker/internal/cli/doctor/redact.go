package doctor

import (
	"encoding/json"
	"regexp"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/manual"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// Brokers never send the settings that are declared secret. This file removes the credentials that
// users put elsewhere, and that error messages repeat.

var (
	quoted = regexp.MustCompile(`"(?:[^"\\\n]|\\.)*"`)
	anyURL = regexp.MustCompile(`[A-Za-z][A-Za-z0-9+.-]*://\S+`)
	// The end of a secret is unknown, so secretTail takes the rest of the text.
	secretTail = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?is)((?:pass(?:word|wd|phrase)?|secret|token|credentials?|(?:api|access|private)[_.-]?key)\w*(?:["']\s*:|\s*=)|` +
			`LoginModule\s|\bBearer\s|PRIVATE KEY-----).*`)
	})
)

// publicSettings hides the values of the keys that kaas ignores. Nothing has validated them, and they
// explain no bug.
func publicSettings(all []admin.Setting) (public []admin.Setting) {
	for _, s := range all {
		key, known := config.FindRunning(s.Key)
		switch ignored := !known || !key.Served; {
		case ignored && s.Source == admin.SourceDefault:
			continue
		case ignored, s.Sensitive && s.Source != admin.SourceDefault:
			s.Value = new(admin.Hidden)
		}
		public = append(public, s)
	}
	return public
}

// redactQuoted redacts each string of a JSON document, or each label value of metrics.
func redactQuoted(document string) string {
	return quoted.ReplaceAllStringFunc(document, func(literal string) string {
		var text string
		if json.Unmarshal([]byte(literal), &text) != nil {
			text = literal[1 : len(literal)-1] // a label value may have control characters
		}
		redacted := redact(text)
		if redacted == text {
			return literal
		}
		encoded, _ := json.Marshal(redacted) // a string always encodes
		return string(encoded)
	})
}

func redact(text string) string {
	if page, is := strings.CutPrefix(text, manual.Link("docs/")); is && !strings.ContainsAny(page, " ?:=") {
		return text
	}
	return secretTail().ReplaceAllString(anyURL.ReplaceAllStringFunc(text, redactURL), "${1}"+admin.Hidden)
}

// redactURL keeps the scheme and the host, and the path unless that may be a web service's token. It
// does not parse, because a password with a reserved character makes a URL invalid.
func redactURL(url string) string {
	scheme, rest, _ := strings.Cut(url, "://")
	if at := strings.LastIndex(rest, "@"); at >= 0 {
		if strings.ContainsAny(rest[:at], "/?#") { // either side of the @ may be the secret
			return scheme + "://" + admin.Hidden
		}
		rest = admin.Hidden + rest[at:]
	}
	ends := "?#"
	if strings.HasPrefix(strings.ToLower(scheme), "http") {
		ends += "/"
	}
	if end := strings.IndexAny(rest, ends); end >= 0 {
		rest = rest[:end+1] + admin.Hidden
	}
	return scheme + "://" + rest
}
