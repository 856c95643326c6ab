package chart

import (
	"strings"
	"testing"
)

// Argo CD and `helm template` cannot see an installed release, so they stop wherever an upgrade might.
func TestRenderingWithoutACluster(t *testing.T) {
	const (
		peers   = "--set 'networkPolicy.trustedNamespaces={}'"
		users   = "--set users.allowUnenforcedACLs=true"
		metrics = ",networkPolicy.metricsPeers[0].podSelector.matchLabels.app=prometheus"
	)
	for name, test := range map[string]struct{ values, refusal string }{
		"defaults":               {"broker.replicaCount=1", peers},
		"no policies":            {"networkPolicy.enabled=false", "would cut off Prometheus"},
		"only metrics peers":     {metrics[1:], "would cut off clients in other namespaces from the listener plain."},
		"no namespaces":          {"networkPolicy.trustedNamespaces={}", ""},
		"all namespaces":         {trustAll, ""},
		"nobody is cut off":      {secured + metrics + ",authorization.type=simple", ""},
		"passwords without ACLs": {secured + metrics, users},
		"users are decided":      {secured + metrics + ",users.allowUnenforcedACLs=false", ""},
		"the Job of a restore":   {"backup.restoreTopics={orders},backup.existingSecret=restic", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, message, ok := runHelmOn(t, forbiddenCluster(t), "template", "kaas", chartDir, "--set", test.values)
			if ok != (test.refusal == "") || !strings.Contains(message, test.refusal) {
				t.Errorf("want the refusal %q, got: %s", test.refusal, message)
			}
		})
	}
}
