package chart

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestNotesGiveTheTimeoutOfAnUpgrade(t *testing.T) {
	chart := chartWithNotes(t)
	const settle = `broker.replicaCount=2,broker.config.kaas\.address\.settle\.ms=`
	for name, test := range map[string]struct {
		values  string
		minutes int // 0 if the default is enough
	}{
		"one broker":           {"broker.replicaCount=1", 0},
		"the large example":    {"broker.replicaCount=6", 24},
		"an autoscaler":        {"autoscaling.enabled=true,autoscaling.maxReplicas=10", 40},
		"a slower pace":        {"broker.replicaCount=3,broker.minReadySeconds=310", 25},
		"a longer shutdown":    {"broker.replicaCount=1,broker.terminationGracePeriodSeconds=600", 12},
		"a Role of one's own":  {"broker.replicaCount=3,rbac.create=false", 15},
		"longer DNS caches":    {settle + "1200000", 46},
		"the same, with units": {settle + "1m30s", 9},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			notes, message, ok := runHelm(t, "template", "kaas", chart, "--show-only", "templates/notes.yaml",
				"--set", "storage.className=nfs-csi", "--set", test.values)
			if !ok {
				t.Fatal(message)
			}
			if strings.Contains(notes, "Flux") != (test.minutes > 0) {
				t.Fatalf("want a timeout of %d minutes in %s", test.minutes, notes)
			}
			for _, format := range []string{"--timeout %dm", "spec.timeout: %dm"} {
				if words := fmt.Sprintf(format, test.minutes); test.minutes > 0 && !strings.Contains(notes, words) {
					t.Errorf("no %q in %s", words, notes)
				}
			}
		})
	}
}

func TestManualGivesTheTimeoutOfTheLargeExample(t *testing.T) {
	page, err := os.ReadFile("../../../docs/kubernetes/upgrade.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, words := range []string{"--timeout 24m", "spec.timeout: 24m"} {
		if !strings.Contains(string(page), words) {
			t.Errorf("the page does not say %q", words)
		}
	}
}
