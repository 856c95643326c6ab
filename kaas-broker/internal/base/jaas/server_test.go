package jaas_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/jaas"
)

const file = `/* brokers */
KafkaServer{
  a.Plain required // the first
    user_ada="love;lace}"
    user_bob = 'it\'s';
  a.Scram REQUIRED;
};
inside.KafkaServer { a.Plain required user_eve=apple; };
`

func TestParseFile(t *testing.T) {
	sections, err := jaas.ParseFile(file)
	const want = "map[KafkaServer:[{a.Plain map[user_ada:love;lace} user_bob:it's] [user_ada user_bob]} {a.Scram map[] []}] inside.KafkaServer:[{a.Plain map[user_eve:apple] [user_eve]}]]"
	if got := fmt.Sprint(sections); err != nil || got != want {
		t.Errorf("got  %s, %v\nwant %s", got, err, want)
	}
}

func TestMalformedFiles(t *testing.T) {
	for text, want := range map[string]string{
		`a.Plain required user_ada="secret";`:            "line 1: want a section",
		"A {\n a.Plain required user_ada=\"secret\"\n};": "line 3: want NAME=",
		`A { a.Plain user_ada="secret"; };`:              "required after it",
		`A { a.Plain required user_ada=my secret; };`:    "want NAME=",
		`A { a.Plain required user_ada="secret; };`:      `a closing " is missing`,
		`A { a.Plain required;`:                          "a { has no }",
		`A {}; A {};`:                                    `section "A" is there twice`,
	} {
		if _, err := jaas.ParseFile(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

func FuzzParseFile(f *testing.F) {
	f.Add(file)
	f.Fuzz(func(t *testing.T, text string) {
		if entries, err := jaas.Parse(text); err != nil && entries != nil {
			t.Errorf("entries %v beside %v", entries, err)
		}
		if sections, err := jaas.ParseFile(text); (err == nil) == (sections == nil) {
			t.Errorf("sections %v beside %v", sections, err)
		}
	})
}
