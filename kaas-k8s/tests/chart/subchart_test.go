package chart

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// parentChart depends on the chart under an alias, with the usual condition.
func parentChart(t *testing.T, alias string, values []byte) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "charts", "kaas"), os.DirFS(chartDir)); err != nil {
		t.Fatal(err)
	}
	defaults := filepath.Join(dir, "charts", "kaas", "values.yaml")
	text, err := os.ReadFile(defaults)
	if err != nil {
		t.Fatal(err)
	}
	// testdata/template.yaml reaches only the parent.
	decided := strings.NewReplacer("trustedNamespaces: null", "trustedNamespaces: []", "allowUnenforcedACLs: null", "allowUnenforcedACLs: false")
	if err := os.WriteFile(defaults, []byte(decided.Replace(string(text))), 0o600); err != nil {
		t.Fatal(err)
	}
	nested, err := yaml.YAMLToJSON(values)
	if err != nil {
		t.Fatal(err)
	}
	const chart = "apiVersion: v2\nname: shop\nversion: 1.0.0\ndependencies: [{name: kaas, version: '*', alias: %s, condition: %[1]s.enabled}]"
	for name, text := range map[string]string{
		"Chart.yaml":  fmt.Sprintf(chart, alias),
		"values.yaml": fmt.Sprintf("global: {team: shop}\nreplicaCount: 2\n%s: %s", alias, nested),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestSubchart(t *testing.T) {
	t.Parallel()
	render := func(arguments ...string) resources {
		output, message, ok := runHelm(t, append([]string{"template", "shop", "--api-versions", "monitoring.coreos.com/v1"}, arguments...)...)
		if !ok {
			t.Fatal(message)
		}
		return parse(t, regexp.MustCompile(`(?m)^# Source: .*`).ReplaceAllString(output, ""))
	}
	for _, name := range []string{"everything", "observability", "no-fsgroup"} {
		file := filepath.Join("testdata", "good", name+".yaml")
		values, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		alone, nested := render(chartDir, "--values", file), render(parentChart(t, "kaas", values), "--set", "kaas.enabled=true")
		for key, want := range alone {
			var a, b any
			alone.read(t, key, &a)
			if nested.read(t, key, &b); !reflect.DeepEqual(a, b) {
				t.Errorf("%s: as a subchart%s\nalone%s", name, nested[key], want)
			}
		}
	}
	aliased := parentChart(t, "events", []byte("enabled: true"))
	render(aliased).check(t, "StatefulSet/shop-events {{ .spec.serviceName }} = shop-events-brokers")
	if found := render(aliased, "--set", "events.enabled=false"); len(found) > 0 {
		t.Errorf("a disabled subchart renders %d resources", len(found))
	}
}
