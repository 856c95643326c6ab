package chart

import (
	"regexp"
	"strings"
	"testing"
)

func renderWith(t *testing.T, values string) string {
	t.Helper()
	manifests, message, ok := runHelm(t, "template", "kaas", chartDir, "--api-versions", "monitoring.coreos.com/v1", "--set", values)
	if !ok {
		t.Fatalf("%s: %s", values, message)
	}
	return manifests
}

func TestNoNodePullsTheDefaultImage(t *testing.T) {
	container := regexp.MustCompile(`image: "?(\S+/kaas)[:@].*\n\s*(.*)`)
	for _, values := range []string{
		"backup.schedule=@daily,backup.existingSecret=restic", "storage.repair=true", "image.tag=other",
		"image.repository=example.com/kaas", "operator.image.repository=example.com/kaas", "image.pullPolicy=Always",
	} {
		containers := container.FindAllStringSubmatch(renderWith(t, values), -1)
		if len(containers) < 2 {
			t.Errorf("%s: the chart has the containers %q", values, containers)
		}
		for _, c := range containers {
			want := "Never"
			if policy, set := strings.CutPrefix(values, "image.pullPolicy="); set {
				want = policy
			} else if c[1] == "example.com/kaas" {
				want = "IfNotPresent"
			}
			if c[2] != "imagePullPolicy: "+want {
				t.Errorf("%s: %s has %q, want %s", values, c[1], c[2], want)
			}
		}
	}
}

func TestManualURLReachesAllLinks(t *testing.T) {
	const values, address = "observability.alerts.enabled=true,observability.dashboard.enabled=true", "https://example.com/manual/"
	plain, linked := renderWith(t, values), renderWith(t, values+",manualURL="+address)
	for _, want := range []string{"runbook_url: " + address + "runbook.md#", address + "reference/metrics.md", "KAAS_MANUAL_URL"} {
		if !strings.Contains(linked, want) || strings.Contains(plain, want) {
			t.Errorf("%q must appear with manualURL, and only then", want)
		}
	}
	if path := "runbook_url: docs/"; !strings.Contains(plain, path) || strings.Contains(linked, path) {
		t.Errorf("%q must appear without manualURL, and only then", path)
	}
}
