package chart

import (
	"strings"
	"testing"
)

func TestProductionValues(t *testing.T) {
	const class, repository = "storage.className=nfs-csi", "backup.existingSecret=restic"
	render := func(values string) (output, message string, ok bool) {
		return runHelm(t, "template", "kaas", chartDir, "--namespace", "kafka", "--api-versions", "monitoring.coreos.com/v1",
			"--values", chartDir+"/values-production.yaml", "--set", values)
	}
	for values, missing := range map[string]string{class: "backup.existingSecret is missing", repository: "--set storage.className="} {
		if _, message, ok := render(values); ok || !strings.Contains(message, missing) {
			t.Errorf("with only %s, Helm does not say %q:\n%s", values, missing, message)
		}
	}
	output, message, ok := render(class + "," + repository)
	if !ok {
		t.Fatal(message)
	}
	found := parse(t, output)
	checkPods(t, found)
	for _, key := range []string{
		"PersistentVolumeClaim/kaas-cluster", "NetworkPolicy/kaas-brokers", "PrometheusRule/kaas", "PodMonitor/kaas", "CronJob/kaas-backup",
	} {
		if found[key] == "" {
			t.Errorf("there is no %s", key)
		}
	}
}
