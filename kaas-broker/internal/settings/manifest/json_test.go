package manifest_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

func TestSurrogatePairsAreOnlyForPlainJSON(t *testing.T) {
	const user = `{"apiVersion": "kaas.rs/v1alpha1", "kind": "KafkaUser", "metadata": {"name": "ada"}, "spec": {"principal": "User:\ud83d\uDE80"}}`
	got, problems := manifest.Read("f.json", strings.NewReader(user))
	if len(problems) > 0 || len(got.Users) != 1 || got.Users[0].Principal != "User:🚀" {
		t.Errorf("read %+v, problems %v", got, problems)
	}
	wantProblem(t, strings.NewReader("---\n"+user), "invalid Unicode character escape")
}

func TestSurrogatePairsOutsideOfJSONStayText(t *testing.T) {
	const principal = `User:"\ud83d\ude80"`
	got, problems := manifest.Read("f.yaml", strings.NewReader(userHead+"spec:\n  principal: '"+principal+"'\n"))
	if len(problems) > 0 || len(got.Users) != 1 || got.Users[0].Principal != principal {
		t.Errorf("read %+v, problems %v", got, problems)
	}
}

func TestBrokenJSONIsNotBlamedOnTabs(t *testing.T) {
	_, problems := manifest.Read("f.json", strings.NewReader("{\n\t\"kind\": \"KafkaTopic\"\n\t\"spec\": {}\n}\n"))
	if len(problems) != 1 || strings.Contains(problems[0].String(), "tab") || !strings.Contains(problems[0].String(), "','") {
		t.Errorf("problems %v, want the missing comma alone", problems)
	}
}
