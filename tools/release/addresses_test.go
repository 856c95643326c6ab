package main

import (
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func publishFrom(t *testing.T, variables string) {
	for variable := range strings.FieldsSeq("REPOSITORY_URL= REGISTRY= GITHUB_REPOSITORY= GITHUB_SERVER_URL= " + variables) {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
}

func TestAddressesComeFromThePublishingRepository(t *testing.T) {
	const hub, own = "https://github.com/Acme/broker", "https://git.example.com/data/kaas"
	for variables, want := range map[string]addresses{
		"":                              {},
		"GITHUB_REPOSITORY=Acme/broker": {hub, hub + "/blob/main/docs", hub + "/issues", "ghcr.io/acme/kaas"},
		"REPOSITORY_URL=" + own + ".git REGISTRY=example.com:5000/data": {own, own + "/blob/main/docs", own + "/issues", "example.com:5000/data/kaas"},
	} {
		publishFrom(t, variables)
		if got, err := readAddresses(t.Context(), "../.."); got != want || err != nil {
			t.Errorf("%s: got %+v, %v; want %+v", variables, got, err, want)
		}
	}
	for _, variables := range []string{
		"GITHUB_REPOSITORY=Kaas-RS/kaas", "GITHUB_REPOSITORY=kaas-rs/other", "REPOSITORY_URL=https://ada:secret@example.com/a/b", "REGISTRY=oci://example.com",
	} {
		publishFrom(t, variables)
		if _, err := readAddresses(t.Context(), "../.."); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: the error is %v", variables, err)
		}
	}
}

func TestChartGetsTheAddresses(t *testing.T) {
	want := addresses{"https://example.com/a", "https://example.com/a/docs", "https://example.com/a/issues", "example.com/kaas"}
	var chart struct {
		Home        string
		Annotations map[string]string
		ManualURL   string `yaml:"manualURL"`
		Image       struct{ Repository string }
	}
	for _, name := range []string{"Chart.yaml", "values.yaml"} {
		text := shell{dir: "../../" + chartDir}.read(t, name)
		must(t, yaml.Unmarshal([]byte(want.inChart(name, text)), &chart))
		if (addresses{}).inChart(name, text) != text {
			t.Errorf("%s changes without any address", name)
		}
	}
	contains(t, chart.Annotations["artifacthub.io/links"], want.tracker)
	if chart.Home != want.repository || chart.ManualURL != want.manual || chart.Image.Repository != want.image {
		t.Errorf("the chart has %+v", chart)
	}
}

// The module paths name the repository of the Rust kaas. As a web address, it may only be credited
// or redirected.
func TestNothingLinksToTheOtherProject(t *testing.T) {
	allowed := regexp.MustCompile(`^README\.md:.*\[Rust kaas\]|^docs/start/install\.md:go get|GIT_CONFIG_VALUE_0`)
	for line := range strings.Lines(shell{dir: "../.."}.run(t, `git grep -E 'https?://(github\.com/kaas-rs|kaas-rs\.github|kaas\.rs)|go (get|install) github\.com/kaas-rs'`)) {
		if !allowed.MatchString(line) {
			t.Error(line)
		}
	}
}
