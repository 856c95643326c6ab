package teams_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

func TestParseRefuses(t *testing.T) {
	for list, words := range map[string]string{
		`{"namespace": "kafka"}`: "belongs to the brokers",
		`{"namespace": "Shop"}`:  "not a valid namespace name",
		`{"prefix": "a."}`:       "not a valid namespace name",
		`{"namespace": "a"}, {"namespace": "a", "prefix": "b."}`:   "another team",
		`{"namespace": "a"}, {"namespace": "b", "prefix": "a.b."}`: "overlaps a.",
		`{"namespace": "b", "prefix": "a.b."}, {"namespace": "a"}`: "overlaps a.b.",
		`{"namespace": "a", "prefix": "shop"}`:                     "end in '.' or '-'",
		`{"namespace": "a", "prefix": "_."}`:                       "Kubernetes name",
		`{"namespace": "a", "prefix": "a.."}`:                      "Kubernetes name",
		`{"namespace": "a", "prefix": "a.-"}`:                      "Kubernetes name",
		`{"namespace": "a", "maxPartitions": -1}`:                  "maxPartitions",
		`{"namespace": "a", "quotas": {"consumerByteRate": 0}}`:    "quota",
		`{"namespace": "a", "admin": true}`:                        "unknown field",
		`]}{[`:                                                     "one JSON object",
	} {
		if _, err := teams.Parse([]byte(`{"teams": [`+list+`]}`), "kafka"); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("%s: %v, want %q", list, err, words)
		}
	}
	for _, truncated := range []string{"", "{}", "null", `{"teams": [`} {
		if _, err := teams.Parse([]byte(truncated), "kafka"); err == nil {
			t.Errorf("%q reads as a cluster without teams", truncated)
		}
	}
}

func TestMaxBytes(t *testing.T) {
	const refused = -1
	for written, want := range map[string]int64{
		`null`: 0, `1`: 1, `10737418240`: 10 << 30, `1e9`: 1e9, `1.073741824e+10`: 10 << 30, `"1e9"`: 1e9, `"10Gi"`: 10 << 30,
		`"10GiB"`: 10 << 30, `"10 GiB"`: 10 << 30, `"10G"`: 1e10, `"10GB"`: 1e10, `"1.5Ti"`: 3 << 39, `"4Pi"`: 1 << 52,
		`0`: refused, `-1`: refused, `0.5`: refused, `""`: refused, `"500m"`: refused, `"10gb"`: refused, `"5Pi"`: refused,
		`1e99`: refused, `"18446744073709552640"`: refused, `true`: refused, `{}`: refused,
	} {
		all, err := teams.Parse([]byte(`{"teams": [{"namespace": "a", "maxBytes": `+written+`}]}`), "kafka")
		if want == refused && (err == nil || !strings.Contains(err.Error(), "maxBytes must be")) {
			t.Errorf("%s: %v, want a refusal", written, err)
		} else if want != refused && (err != nil || all.All()[0].MaxBytes != want) {
			t.Errorf("%s: %+v, %v; want %d", written, all.All(), err, want)
		}
	}
}

func FuzzOwner(f *testing.F) {
	const file = `{"teams": [{"namespace": "shop"}, {"namespace": "b", "prefix": "shop-"}, {"namespace": "a"}, {"namespace": "shops"}]}`
	for _, name := range []string{"", "a", "a.", "shop", "shop.x", "shop-x", "shop_x", "shops.x", "z"} {
		f.Add(file, name)
	}
	f.Fuzz(func(t *testing.T, file, name string) {
		all, err := teams.Parse([]byte(file), "kafka")
		if err != nil {
			return
		}
		owners := 0
		for _, team := range all.All() {
			if owns := all.Owns(team.Namespace, name); owns != strings.HasPrefix(name, team.Prefix) {
				t.Errorf("the team with the prefix %s owns %q: %t", team.Prefix, name, owns)
			} else if owns {
				owners++
			}
		}
		if owners > 1 || all.Owns("kafka", name) != (owners == 0) {
			t.Errorf("%d teams own %q, and the brokers' namespace: %t", owners, name, all.Owns("kafka", name))
		}
	})
}

// kaas-k8s/tests/teams tries each field against a broker.
func TestConfineUser(t *testing.T) {
	all, err := teams.Parse([]byte(`{"teams": [{"namespace": "shop"}], "principalMappingRules": true}`), "kafka")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		namespace, name string
		authentication  v1alpha1.AuthenticationType
		refusal         string
	}{
		{"shop", "shop.app", v1alpha1.AuthenticationScramSHA256, ""},
		{"shop", "shop.app", v1alpha1.AuthenticationTLSExternal, ""},
		{"shop", "shop.app", v1alpha1.AuthenticationTLS, "principal mapping rules"},
		{"shop", "shop.app", "kerberos", "authentication type"},
		{"kafka", "app", v1alpha1.AuthenticationTLS, ""},
		{"kafka", "shop.app", v1alpha1.AuthenticationTLS, "belongs to the team shop"},
		{"other", "app", v1alpha1.AuthenticationTLS, "is no team"},
	} {
		user := &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Namespace: c.namespace, Name: c.name}}
		user.Spec.Authentication = &v1alpha1.UserAuthentication{Type: c.authentication}
		confined, verdict := all.ConfineUser(user, nil)
		if verdict.Refused != (c.refusal != "") || verdict.Refused != (confined == nil) || !strings.Contains(verdict.Message, c.refusal) {
			t.Errorf("%v: %v, %+v", c, confined, verdict)
		}
		if same, verdict := (*teams.Teams)(nil).ConfineUser(user, nil); same != user || verdict != (teams.Verdict{}) {
			t.Errorf("%v without teams: %+v", c, verdict)
		}
	}
}
