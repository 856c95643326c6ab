package manifest_test

import (
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

func wantProblem(t *testing.T, from io.Reader, want string) {
	t.Helper()
	_, problems := manifest.Read("f.yaml", from)
	if len(problems) != 1 || !strings.Contains(problems[0].String(), want) {
		t.Errorf("problems %.500s\nwant     %s", fmt.Sprint(problems), want)
	}
}

func TestMisreadValuesAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		head + "spec:\n  config: {retention.ms: 604,800,000, a: 1}": "f.yaml:5, document 1, spec.config.retention.ms: between braces YAML ends a value at the first comma; write the number without commas: 604800000",
		head + "spec: {config: {cleanup.policy: delete,compact}}":   `put it in quotes: "delete,compact"`,
		head + "spec: {config: {kaas.volumes: a, b}}":               `put it in quotes: "a,b"`,
		head + "spec: {config: {min.cleanable.dirty.ratio: 0,5}}":   "write a decimal point: 0.5",
		head + "spec: {partitions: 1,000}":                          "spec.partitions: between braces",
		head + "spec: {storage: {volumeSelector: {tier: a,b}}}":     `put it in quotes: "a,b"`,
		head + "spec: {config: {a: 1, retention.ms:5}}":             `"retention.ms:5" has no value`,
		head + "spec: {config: {a: 1, retention.ms}}":               `"retention.ms" has no value`,
		head + `spec: {config: {retention.ms: 604, "800": null}}`:   `"800" has no value`,
		head + "spec: {config: {retention.ms: 0600}}":               "octal",
		head + "spec:\n\tpartitions: 1":                             "line 5 is indented with a tab",
		"kind:\u00a0KafkaTopic\nspec: {}":                           "line 1 has a no-break space",
		head + "spec: {partitions: 010}":                            "octal",
		head + "spec: {config: {retention.ms: 60.000}}":             "write 60000 or 60",
		userHead + "spec: {quotas: {producerByteRate: 500.000}}":    "write 500000 or 500",
		userHead + "spec: {quotas: {producerByteRate: 1,048,576}}":  "1048576",
		userHead + "spec: {principal: User:CN=a,O=b}":               `"User:CN=a,O=b"`,
	} {
		wantProblem(t, strings.NewReader(text), want)
	}
}

func TestEncodingsReadTheSame(t *testing.T) {
	const clean = userHead + "spec:\n  principal: User:zoë\n"
	const inJSON = "{\n\t\"apiVersion\": \"kaas.rs\\/v1alpha1\", \"kind\": \"KafkaUser\", \"spec\": {\"principal\": \"User:zo\\u00eb\", \"quotas\": null},\n" +
		"\t\"metadata\": {\"name\": \"ada\", \"annotations\": {\"a\": \"\\ud83d\\ude80 \x7f\"}}\n}\n"
	latin1 := strings.ReplaceAll(clean, "ë", "\xeb")
	wide := []byte("\xff\xfe")
	for _, b := range []byte(latin1) {
		wide = append(wide, b, 0)
	}
	want, _ := manifest.Read("f.yaml", strings.NewReader(clean))
	for name, text := range map[string]string{
		"Windows": "\ufeff" + strings.ReplaceAll(clean, "\n", " \r\n"), "UTF-16": string(wide),
		"Latin-1 comments": strings.Replace(clean, "User:zoë", "'User:zoë' # \xeb", 1) + "# \xeb\n",
		"JSON":             inJSON, "JSON with a mark": "\ufeff" + inJSON,
	} {
		if got, problems := manifest.Read("f.yaml", strings.NewReader(text)); len(problems) > 0 || len(got.Users) != 1 || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: read %+v, problems %v", name, got, problems)
		}
	}
	wantProblem(t, strings.NewReader(latin1), "line 5 is not UTF-8")
	wantProblem(t, strings.NewReader(userHead+"spec: {principal: 'User:a #\xeb'}"), "line 4 is not UTF-8")
	got, _ := manifest.Read("f.json", strings.NewReader(strings.Replace(inJSON, `\u00eb`, `\ud83d\ude80`, 1)))
	if got.Users[0].Principal != "User:zo🚀" {
		t.Errorf("read %q", got.Users[0].Principal)
	}
	wantProblem(t, strings.NewReader(inJSON+strings.Replace(inJSON, `"name"`, `"nome": 1, "name"`, 1)), "f.yaml:7, document 2, metadata.nome")
}

type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestLimits(t *testing.T) {
	nested := head + "status:\n  a0: &a0 [x]\n"
	for i := range 30 {
		nested += fmt.Sprintf("  a%d: &a%[1]d [*a%d, *a%[2]d, *a%[2]d]\n", i+1, i)
	}
	for text, want := range map[string]string{
		nested:                           "f.yaml:16, document 1: with its aliases expanded",
		strings.Repeat("---\n", 100_001): "limit of 100000 documents",
		head + "status: &a [*a]":         "with its aliases expanded",
		head + "status: [&a " + strings.Repeat("x", 1<<20) + strings.Repeat(", *a", 9) + "]": "with its aliases expanded",
		head + "status: [" + strings.Repeat("x,", 250_000) + "]":                             "limit of 250000 entries",
		`{"status": [` + strings.Repeat("1,", 250_000) + "1]}":                               "limit of 250000 entries",
	} {
		wantProblem(t, strings.NewReader(text), want)
	}
	wantProblem(t, endless{}, "limit of 8 MiB")
	if _, problems := manifest.Read("f.yaml", strings.NewReader(strings.Repeat("a\n---\n", 1000))); len(problems) != 101 {
		t.Errorf("%d problems", len(problems))
	}
}

func TestProblemsQuoteNoSecret(t *testing.T) {
	const authentication = userHead + "spec:\n  authentication: {type: scram-sha-512, "
	for _, text := range []string{
		"hunter2", "-----BEGIN PRIVATE KEY-----\nhunter2\n", "a=b\nsasl.password=hunter2\n",
		authentication + "password: a,hunter2}", authentication + "password:hunter2}", authentication + "password: *hunter2}",
	} {
		if _, problems := manifest.Read("f.yaml", strings.NewReader(text)); len(problems) == 0 || strings.Contains(fmt.Sprint(problems), "hunter2") {
			t.Errorf("%q: %v", text, problems)
		}
	}
}
