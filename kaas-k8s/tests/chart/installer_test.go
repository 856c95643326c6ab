package chart

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// monitoringCRD stands in for a CRD of the Prometheus operator.
const monitoringCRD = `---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %[1]s.monitoring.coreos.com},
 spec: {group: monitoring.coreos.com, scope: Namespaced, names: {plural: %[1]s, kind: %[2]s}, versions: [
   {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}
`

// TestInstallerRole follows a release's life as a namespace's admin with deploy/installer-role.yaml.
func TestInstallerRole(t *testing.T) {
	testtier.Nightly(t)
	c := startCluster(t)
	c.namespace(t, "kafka")
	c.MustKubectl(t, fmt.Sprintf(monitoringCRD, "podmonitors", "PodMonitor")+fmt.Sprintf(monitoringCRD, "prometheusrules", "PrometheusRule"), "create", "-f", "-")
	// No controller runs here that would aggregate these three into admin.
	for _, part := range []string{"admin", "edit", "view"} {
		c.MustKubectl(t, "", "create", "rolebinding", part, "-n", "kafka", "--clusterrole", "system:aggregate-to-"+part, "--user", "ada")
	}
	c.awaitPermission(t, "list", "pods")
	helm := func(arguments string) (message string, ok bool) {
		_, message, ok = runHelmOn(t, c.kubeconfig, strings.Fields(arguments+" --namespace kafka --kube-as-user ada")...)
		return message, ok
	}
	const install = "upgrade --install kaas " + chartDir + " --skip-crds --disable-openapi-validation"
	if message, ok := helm(install); ok || !strings.Contains(message, "forbidden") {
		t.Fatalf("admin alone is not refused, so the manual is out of date: %s", message)
	}

	c.MustKubectl(t, "", "apply", "-n", "kafka", "-f", chartDir+"/../../installer-role.yaml")
	c.MustKubectl(t, "", "create", "rolebinding", "kaas-installer", "-n", "kafka", "--role", "kaas-installer", "--user", "ada")
	c.awaitPermission(t, "create", "kafkaclusters.kaas.rs")
	const production = install + " --values " + chartDir + "/values-production.yaml --set storage.className=nfs,backup.existingSecret=restic"
	for _, step := range []string{
		production,
		production + " --set mirrors.secrets={old},autoscaling.enabled=true,listeners[0].name=apps,listeners[0].port=9093,listeners[0].type=route," +
			"listeners[0].tls=true,listeners[0].authentication.type=scram-sha-512",
		"rollback kaas 1",
		production + " --set storage.repair=true",
		"uninstall kaas",
	} {
		if message, ok := helm(step); !ok {
			t.Fatalf("helm %s: %s", step, message)
		}
	}
}

// awaitPermission waits until a new RoleBinding of ada has reached the API server's authorizer.
func (c cluster) awaitPermission(t *testing.T, verb, resource string) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; {
		output, err := c.Kubectl(t.Context(), "", "auth", "can-i", verb, resource, "-n", "kafka", "--as", "ada")
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("ada may not %s %s: %s", verb, resource, output)
		}
	}
}
