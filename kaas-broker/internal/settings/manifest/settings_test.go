package manifest_test

import (
	"maps"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

func configMap(annotations, data string) string {
	return "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {annotations: {" + annotations + "}}\ndata: {" + data + "}\n"
}

func TestReadSettings(t *testing.T) {
	for name, c := range map[string]struct {
		text, subject string
		values        map[string]string
	}{
		"a unit":              {configMap("kaas.rs/broker: all", "log.retention.ms: 1d"), "all brokers", map[string]string{"log.retention.ms": "86400000"}},
		"one broker":          {configMap("kaas.rs/broker: '10', other/note: x", ""), "broker 10", nil},
		"a number":            {configMap("kaas.rs/group: a", "consumer.session.timeout.ms: 5e4"), "group a", map[string]string{"consumer.session.timeout.ms": "50000"}},
		"an entity with both": {configMap("kaas.rs/user: <default>, kaas.rs/client-id: b", "producer_byte_rate: 1KiB"), "quota of user <default>, client-id b", map[string]string{"producer_byte_rate": "1024"}},
	} {
		t.Run(name, func(t *testing.T) {
			objects, problems := manifest.Read("f.yaml", strings.NewReader(c.text))
			if len(problems) > 0 {
				t.Fatal(problems)
			}
			if got := objects.Settings[0]; got.Subject.String() != c.subject || !maps.Equal(got.Values, c.values) {
				t.Errorf("read %+v", got)
			}
		})
	}
}

func TestProblemsOfSettings(t *testing.T) {
	const quotaOfAda = "---\n" + userHead + "spec: {quotas: {producerByteRate: 1}}\n"
	for text, want := range map[string]string{
		configMap("", "a: b"): "whose settings are these?",
		configMap("kaas.rs/user: a, kaas.rs/clientid: b", ""):                 "write kaas.rs/client-id",
		configMap("kaas.rs/user: a, kaas.rs/client-id: ''", ""):               "it is empty",
		configMap("kaas.rs/user: a, kaas.rs/user: b", ""):                     "twice",
		configMap("kaas.rs/user: a, kaas.rs/group: b", ""):                    "several subjects",
		configMap("kaas.rs/broker: '01'", ""):                                 "write a broker's id, or all",
		configMap("kaas.rs/broker: all", "log.retention.ms: 1GiB"):            "such as 7d",
		configMap("kaas.rs/broker: all", "log.retention.ms: 604,800,000"):     "without commas",
		configMap("kaas.rs/broker: all", "log.retention.ms: null"):            "it has no value",
		configMap("kaas.rs/broker: all", "a: b, a: c"):                        "twice",
		configMap("kaas.rs/ip: 10.0.0.1", "connection_creation_rate: '0'"):    "above 0",
		configMap("kaas.rs/group: a", "") + configMap("kaas.rs/group: a", ""): "group a stands in standard input:2",
		quotaOfAda + configMap("kaas.rs/user: ada", ""):                       "quota of user ada stands in standard input:2",
		"apiVersion: v2\nkind: ConfigMap":                                     "write apiVersion: v1",
	} {
		_, problems := manifest.Load([]string{manifest.Input}, strings.NewReader(text))
		if len(problems) != 1 || !strings.Contains(problems[0].String(), want) {
			t.Errorf("%s\nhas the problems %v, want %q", text, problems, want)
		}
	}
}

func TestSecretsAreReadAsTextAndNotQuoted(t *testing.T) {
	objects, problems := manifest.Read("f.yaml", strings.NewReader(configMap("kaas.rs/broker: '0'", "ssl.key.password: 0600, ssl.keystore.password: 1e3")))
	if want := map[string]string{"ssl.key.password": "0600", "ssl.keystore.password": "1e3"}; len(problems) > 0 || !maps.Equal(objects.Settings[0].Values, want) {
		t.Errorf("read %+v, with the problems %v", objects, problems)
	}
	for _, data := range []string{"{ssl.key.password: hunter,2}", "{ssl.key.password:hunter2}", "{ssl.keystore.key=hunter2}", "ssl.key.password=hunter2"} {
		text := strings.Replace(configMap("kaas.rs/broker: '0'", ""), "data: {}", "data: "+data, 1)
		if _, problems := manifest.Read("f.yaml", strings.NewReader(text)); len(problems) != 1 || strings.Contains(problems[0].String(), "hunter") {
			t.Errorf("%s has the problems %v", data, problems)
		}
	}
}

func FuzzNamesSurviveWriting(f *testing.F) {
	for _, name := range []string{
		"ada", "Ada", "no", "null", "~", "1e3", "0600", "2030-01-31", "<<", "a: b", "a, b", "# a", " a ", "'", `"`, `\n`, "a\nb", "a\n", "\t", "---", "{a}",
		"\x1b[2J", "\u202e", "\u0085", "\u00a0", "\u2028", "\ufeff", "\U0001f600", `\ud83d\ude00`, "\\\u202e", strings.Repeat("long ", 100),
	} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if name == "" || !utf8.ValidString(name) || len(name) > 1000 {
			return
		}
		rule := auth.Rule{Resource: auth.Group, Name: name, Pattern: auth.Prefixed, Principal: "User:" + name, Host: "::1", Operation: auth.Read, Permission: auth.Deny}
		written := manifest.Objects{
			Users:    []manifest.User{{Principal: rule.Principal, Rules: []auth.Rule{rule}, Quotas: map[string]float64{}}},
			Settings: []manifest.Settings{{Subject: manifest.Subject{ClientMetrics: name}, Values: map[string]string{name: name}}},
		}
		text, _, err := written.YAML()
		if err != nil || strings.ContainsFunc(text, func(r rune) bool { return r != '\n' && !unicode.IsGraphic(r) }) {
			t.Fatalf("wrote %q: %v", text, err)
		}
		read, problems := manifest.Read("f.yaml", strings.NewReader(text))
		if len(problems) > 0 {
			t.Fatalf("%v in\n%s", problems, text)
		}
		read.Users[0].Place, read.Settings[0].Place = manifest.Place{}, manifest.Place{}
		if !reflect.DeepEqual(read, written) {
			t.Errorf("read %+v from\n%s", read, text)
		}
	})
}

func TestWarningOfAUserThatKubernetesRefuses(t *testing.T) {
	u := manifest.User{Principal: "User:ada"}
	for i := range 1025 {
		u.Rules = append(u.Rules, auth.Rule{Resource: auth.Topic, Name: strconv.Itoa(i), Pattern: auth.Literal, Host: "*", Operation: auth.Read, Permission: auth.Allow})
	}
	for count, want := range map[int]int{1024: 0, 1025: 1} {
		objects := manifest.Objects{Users: []manifest.User{{Principal: u.Principal, Rules: u.Rules[:count]}}}
		if _, warnings, err := objects.YAML(); err != nil || len(warnings) != want {
			t.Errorf("%d ACLs: warnings %v, error %v", count, warnings, err)
		}
	}
}
