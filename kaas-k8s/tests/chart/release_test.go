package chart

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/apiserver"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// cluster is an API server without nodes: releases are installed there, and no pod ever runs.
type cluster struct {
	*apiserver.Server
	kubeconfig string
}

func startCluster(t *testing.T) cluster {
	t.Helper()
	findHelm(t)
	c := cluster{apiserver.Start(t), filepath.Join(t.TempDir(), "kubeconfig")}
	if err := os.WriteFile(c.kubeconfig, []byte(c.MustKubectl(t, "", "config", "view", "--raw")), 0o600); err != nil {
		t.Fatal(err)
	}
	c.MustKubectl(t, "", "apply", "--server-side", "-f", chartDir+"/crds")
	c.MustKubectl(t, "", "wait", "--for=condition=Established", "--timeout=3m", "-f", chartDir+"/crds")
	return c
}

// TestOnCluster does what the chart answers differently when it can ask a cluster.
func TestOnCluster(t *testing.T) {
	nightlyWithHelm3(t)
	c := startCluster(t)
	t.Run("good values in a restricted namespace", c.acceptsGoodValues)
	t.Run("the claim outlives its release", c.keepsClaim)
	t.Run("a claim that cannot be what is wanted", c.refusesOtherClaim)
	t.Run("an upgrade that replaces a claim", c.refusesClaimChange)
	t.Run("an upgrade that lacks values", c.refusesMissingValues)
	t.Run("an upgrade that cuts off users", c.refusesCutOffUsers)
	t.Run("an upgrade from a lower format level", c.refusesLowerFormatLevel)
	t.Run("a refused upgrade that is repeated", c.keepsRefusing)
	t.Run("an upgrade after a restore", c.upgradesRestoredClaims)
	t.Run("a claim that was enlarged with kubectl", c.keepsEnlargedClaims)
	t.Run("one release in a namespace", c.refusesNeighbor)
	t.Run("a namespace whose name is a number", c.acceptsNumberAsNamespace)
}

// namespace makes one with the strictest Pod Security, which also warns.
func (c cluster) namespace(t *testing.T, name string) {
	t.Helper()
	c.MustKubectl(t, "", "create", "namespace", name)
	c.MustKubectl(t, "", "label", "namespace", name, "pod-security.kubernetes.io/enforce=restricted", "pod-security.kubernetes.io/warn=restricted")
}

// install installs or upgrades a release and returns what helm complains about.
func (c cluster) install(t *testing.T, release, namespace string, values ...string) (message string, ok bool) {
	t.Helper()
	return c.installChart(t, chartDir, release, namespace, values...)
}

func (c cluster) installChart(t *testing.T, chart, release, namespace string, values ...string) (message string, ok bool) {
	t.Helper()
	// The server validates each object itself. Helm would parse all its schemas for that.
	arguments := []string{"upgrade", "--install", release, chart, "--namespace", namespace, "--skip-crds", "--disable-openapi-validation"}
	for _, value := range values {
		arguments = append(arguments, "--set", value)
	}
	_, message, ok = runHelmOn(t, c.kubeconfig, arguments...)
	return message, ok
}

func (c cluster) mustInstall(t *testing.T, release, namespace string, values ...string) {
	t.Helper()
	if message, ok := c.install(t, release, namespace, values...); !ok {
		t.Fatal(message)
	}
}

func (c cluster) mustRefuse(t *testing.T, words, release, namespace string, values ...string) {
	t.Helper()
	message, ok := c.install(t, release, namespace, values...)
	if ok || !strings.Contains(message, words) {
		t.Errorf("%v does not lead to %q:\n%s", values, words, message)
	}
}

func (c cluster) acceptsGoodValues(t *testing.T) {
	c.namespace(t, "kafka")
	c.namespace(t, "shop") // of a team
	api := c.Client(t)
	var seen sync.Map // most objects are the same for most values
	eachFile(t, "good", func(t *testing.T, file string) {
		for _, document := range separator.Split(rendered(t, file), -1) {
			// Only the Prometheus operator brings the kinds for monitoring.
			if !strings.Contains(document, "\napiVersion: ") || strings.Contains(document, "\napiVersion: monitoring.coreos.com/") {
				continue
			}
			if _, again := seen.LoadOrStore(document, true); !again {
				if err := api.DryRun(t.Context(), document); err != nil {
					t.Errorf("%v in:%s", err, document)
				}
			}
		}
	})
}

func (c cluster) keepsClaim(t *testing.T) {
	const namespace = "kept"
	c.namespace(t, namespace)
	claim := func() string {
		return c.MustKubectl(t, "", "get", "pvc", "kaas-data", "--namespace", namespace, "-o", "jsonpath={.metadata.uid} {.spec.accessModes} {.spec.storageClassName}")
	}
	c.mustInstall(t, "kaas", namespace, "storage.className=nfs-csi", "broker.replicaCount=3")
	before := claim()
	if _, message, ok := runHelmOn(t, c.kubeconfig, "uninstall", "kaas", "--namespace", namespace); !ok {
		t.Fatal(message)
	}
	c.mustInstall(t, "kaas", namespace, "broker.replicaCount=3") // the class is known from the claim
	if after := claim(); after != before {
		t.Errorf("the claim was %s and is %s", before, after)
	}
}

func (c cluster) refusesOtherClaim(t *testing.T) {
	testtier.Nightly(t)
	const namespace = "other-claim"
	c.namespace(t, namespace)
	c.mustInstall(t, "kaas", namespace)
	c.mustRefuse(t, "kubectl delete pvc --namespace other-claim kaas-data", "kaas", namespace, "storage.className=nfs-csi")
	c.MustKubectl(t, "", "patch", "pvc", "kaas-data", "--namespace", namespace, "--subresource=status", "--type=merge", "-p", `{"status":{"phase":"Bound"}}`)
	c.mustRefuse(t, "--set storage.accessMode=ReadWriteOnce", "kaas", namespace, "storage.className=nfs-csi")
	c.mustRefuse(t, "broker.replicaCount=3 needs a volume that all brokers can mount", "kaas", namespace, "broker.replicaCount=3")
	c.mustInstall(t, "kaas", namespace, "broker.replicaCount=3", "storage.accessMode=ReadWriteOnce")
}

func (c cluster) refusesNeighbor(t *testing.T) {
	testtier.Nightly(t)
	const namespace = "one"
	c.namespace(t, namespace)
	c.mustInstall(t, "kaas", namespace)
	c.mustRefuse(t, "The namespace one has a kaas already, the release kaas.", "second", namespace)
	c.mustInstall(t, "kaas", namespace)
}

// YAML reads such a name as a number unless it is quoted.
func (c cluster) acceptsNumberAsNamespace(t *testing.T) {
	testtier.Nightly(t)
	c.namespace(t, "2024")
	c.mustInstall(t, "kaas", "2024")
}
