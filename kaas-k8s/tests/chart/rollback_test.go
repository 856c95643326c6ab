package chart

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

const (
	defaultClass = `{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "none",
  "metadata": {"name": "standard", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}}`
	allVolumes = " storage.controlPlane.enabled=true storage.pool[0].name=bulk storage.pool[0].size=1Gi"
)

// TestRollbacks covers the templates that use lookup. Their result depends on the cluster, so a
// revision can differ from the one before it although the values are the same.
func TestRollbacks(t *testing.T) {
	testtier.Nightly(t)
	c := startCluster(t)
	c.MustKubectl(t, defaultClass, "create", "-f", "-")
	for namespace, steps := range map[string][]string{
		"default-class":          {"current" + allVolumes, "current" + allVolumes, "rollback 1", "current" + allVolumes, "rollback 2"},
		"class-named-later":      {"current", "current storage.className=standard storage.accessMode=ReadWriteOnce", "rollback 1"},
		"class-left-out":         {"current storage.className=nfs", "current", "rollback 1", "rollback 2"},
		"volumes-added":          {"current", "current" + allVolumes, "current" + allVolumes, "rollback 2", "rollback 1"},
		"reinstalled":            {"current", "uninstall", "current", "current", "rollback 1"},
		"released-default-class": {"released" + allVolumes, "current" + allVolumes, "current" + allVolumes, "rollback 1", "current" + allVolumes},
		"released-named-class":   {"released storage.className=nfs", "current", "rollback 1"},
		"rolled-forward":         {"released", "current", "rollback 1", "rollback 2"},
	} {
		t.Run(namespace, func(t *testing.T) {
			c.namespace(t, namespace)
			c.play(t, namespace, steps...)
		})
	}
	t.Run("remote-store", c.guardsRemoteStore)
	t.Run("secret-namespaces", c.grantsSecretNamespaces)
}

// play runs steps that must all succeed. Each is a chart with its values, or a command of helm.
func (c cluster) play(t *testing.T, namespace string, steps ...string) {
	t.Helper()
	for i, step := range steps {
		var message string
		var ok bool
		switch words := strings.Fields(step); words[0] {
		case "current":
			message, ok = c.install(t, "kaas", namespace, append(words[1:], trustAll)...)
		case "released":
			message, ok = c.installChart(t, releasedChart(t, lastRelease), "kaas", namespace, words[1:]...)
		default:
			_, message, ok = runHelmOn(t, c.kubeconfig, append([]string{words[0], "--namespace", namespace, "kaas"}, words[1:]...)...)
		}
		if !ok {
			t.Fatalf("step %d, %s: %s", i+1, step, message)
		}
	}
}

func (c cluster) guardsRemoteStore(t *testing.T) {
	const (
		namespace = "remote-store"
		url       = "s3://cold/kaas?region=eu&path_style=true"
		secret    = " remoteStorage.existingSecret=s3"
		directory = "remoteStorage.url=file:///cold remoteStorage.existingClaim="
	)
	refuses := func(words, values string) {
		t.Helper()
		c.mustRefuse(t, words, "kaas", namespace, strings.Fields(values)...)
	}
	c.namespace(t, namespace)
	c.play(t, namespace, "released remoteStorage.url="+url+secret)
	refuses("--set 'remoteStorage.replaceUrl="+url+"'", "broker.replicaCount=1")
	refuses("would change the remote store", "remoteStorage.url=s3://cold/other?region=eu&path_style=true"+secret)
	refuses("would change the remote store", "remoteStorage.url="+url+"&endpoint=http://other"+secret)
	refuses("set remoteStorage.existingSecret to s3", "remoteStorage.url="+url)
	c.play(t, namespace,
		"current remoteStorage.url=s3://cold/kaas/?path_style=true&storage_class=STANDARD_IA&region=eu"+secret,
		"rollback 1",
		"current "+directory+"a remoteStorage.replaceUrl="+url)
	refuses("would remove the remote store", "remoteStorage.replaceUrl="+url)
	refuses("storage.replaceClaims={a}", directory+"b")
	c.play(t, namespace, "current "+directory+"b storage.replaceClaims={a}", "current remoteStorage.replaceUrl=file:///cold", "current "+directory+"a")

	const fromSecret = "current broker.extraEnv[0].name=KAAS_REMOTE_STORAGE_URL " +
		"broker.extraEnv[0].valueFrom.secretKeyRef.name=s3 broker.extraEnv[0].valueFrom.secretKeyRef.key=url"
	c.play(t, namespace, fromSecret+" remoteStorage.replaceUrl=file:///cold", fromSecret)
	refuses("keep KAAS_REMOTE_STORAGE_URL", "broker.replicaCount=1")
	c.play(t, namespace, "current remoteStorage.replaceUrl=valueFrom:s3/url")
}

func (c cluster) grantsSecretNamespaces(t *testing.T) {
	const namespace, upgrade = "copies", "current users.secretNamespaces={shop,late,copies,shop}"
	expectRoles := func(want string) {
		t.Helper()
		got := c.MustKubectl(t, "", "get", "rolebindings", "--all-namespaces", "--field-selector", "metadata.name=kaas-operator.copies",
			"-o", "jsonpath={.items[*].metadata.namespace}")
		if got != want {
			t.Errorf("the operator has Roles in %q, want %q", got, want)
		}
	}
	c.namespace(t, namespace)
	c.namespace(t, "shop")
	c.play(t, namespace, "released", upgrade)
	expectRoles("shop")
	if notes, _, _ := runHelmOn(t, c.kubeconfig, "get", "notes", "kaas", "--namespace", namespace); !strings.Contains(notes, "WARNING: the namespace late ") {
		t.Errorf("no warning in:\n%s", notes)
	}
	c.namespace(t, "late")
	c.play(t, namespace, upgrade)
	expectRoles("late shop")

	// No controller runs here, so the test takes its two steps of deleting a namespace.
	c.MustKubectl(t, "", "delete", "namespace", "late", "--wait=false")
	c.MustKubectl(t, "", "delete", "roles,rolebindings", "--all", "--namespace", "late")
	c.play(t, namespace, upgrade)
	expectRoles("shop")
	c.MustKubectl(t, `{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "late"}}`,
		"replace", "--raw", "/api/v1/namespaces/late/finalize", "-f", "-")
	c.play(t, namespace, upgrade, "rollback 2")
	c.namespace(t, "late") // docs/kubernetes/users.md asks for this
	c.play(t, namespace, "rollback 3")
	expectRoles("late shop")

	c.play(t, namespace, "rollback 1")
	expectRoles("")
}

func isHelm3(t *testing.T) bool {
	t.Helper()
	version, _, _ := runHelm(t, "version", "--short")
	return strings.HasPrefix(version, "v3")
}
