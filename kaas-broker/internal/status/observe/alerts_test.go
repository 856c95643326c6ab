package observe

import (
	"errors"
	"io/fs"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
)

// alertRule returns the text of an alert's rule in the Helm chart.
func alertRule(t *testing.T, alert string) string {
	t.Helper()
	rules, err := os.ReadFile("../../../../deploy/helm/kaas/rules/kaas.yaml")
	if errors.Is(err, fs.ErrNotExist) {
		t.Skip("needs the whole repository")
	}
	_, rest, found := strings.Cut(string(rules), "- alert: "+alert+"\n")
	if !found {
		t.Fatalf("the chart has no rule %s: %v", alert, err)
	}
	rule, _, _ := strings.Cut(rest, "- alert: ")
	return rule
}

func TestThresholdsAreThoseOfTheAlertRules(t *testing.T) {
	threshold := func(alert string) float64 {
		match := regexp.MustCompile(` [<>] ([\d.]+)\n`).FindStringSubmatch(alertRule(t, alert))
		if match == nil {
			t.Fatalf("the rule %s has no threshold", alert)
		}
		value, _ := strconv.ParseFloat(match[1], 64)
		return value
	}
	for alert, want := range map[string]float64{
		"KaasCommitsSlow": fitness.SlowSync.Seconds(), "KaasTransactionHangs": hungTransaction.Seconds(), "KaasTieringBehind": maxCopyLag,
		"KaasMirrorBehind": maxMirrorLag.Seconds(), "KaasMirrorOffsetsStale": maxMirrorLag.Seconds(),
	} {
		if got := threshold(alert); got != want {
			t.Errorf("%s fires at %v, and the problem is listed at %v", alert, got, want)
		}
	}
	if rule := alertRule(t, "KaasTeamAlmostFull"); !strings.Contains(rule, ">= "+strconv.FormatFloat(almostFullTeam, 'g', -1, 64)+"\n") {
		t.Errorf("the problem is listed at %v, and the rule is %s", almostFullTeam, rule)
	}
	const total = 1_000_000
	if free := int64(threshold("KaasVolumeAlmostFull") * total); !display.AlmostFull(free-1, total) || display.AlmostFull(free+1, total) {
		t.Errorf("KaasVolumeAlmostFull fires at %d of %d free bytes, and the problem is not listed there", free, total)
	}
}
