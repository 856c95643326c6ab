package secrets_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/secrets"
)

func TestHide(t *testing.T) {
	for text, want := range map[string]string{
		"open s3://id:a/b@c@bucket/x: failed":                                       "open s3://[hidden]@bucket/x: failed",
		"Invalid value 3 ssl.key.password = x for":                                  "Invalid value 3 ssl.key.password = [hidden] for",
		`got "m required password=\"a b\" user_ada='c';"`:                           `got "m required password=[hidden]`,
		`open /x password="a"b c=d"; failed`:                                        `open /x password=[hidden] failed`,
		`open /x password="a\"b" failed`:                                            `open /x password=[hidden] failed`,
		`open /x password='a'b=c' failed`:                                           `open /x password=[hidden] failed`,
		`open /x password="a b`:                                                     `open /x password=[hidden]`,
		`open /x password=a"b=c failed`:                                             `open /x password=[hidden] failed`,
		`"clientSecret:x" has no value`:                                             `"clientSecret:[hidden]" has no value`,
		"open -----BEGIN EC PRIVATE KEY-----\nAA\n-----END EC PRIVATE KEY-----: no": "open [hidden]: no",
		"open -----BEGIN PRIVATE KEY----- AA":                                       "open [hidden]",
		"ssl.key.password: wrong; see --password-file":                              "ssl.key.password: wrong; see --password-file",
		"listeners=SSL://a:1 and ada@example.com":                                   "listeners=SSL://a:1 and ada@example.com",
	} {
		if got := secrets.Hide(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
