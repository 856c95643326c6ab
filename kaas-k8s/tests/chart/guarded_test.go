package chart

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// guardedCase has values with protections, the same without them, and values that give them up.
type guardedCase struct {
	installed, lacking, explicit string
	refusals                     []string
}

const tokenListener = `name: tokens, port: 9096, tls: true, authentication: {type: oauth, checkAudience: false,
  validIssuerUri: "https://id.example.com", jwksEndpointUri: "https://id.example.com/keys"`

var guardedCases = map[string]guardedCase{
	"values": {
		installed: `
networkPolicy: {enabled: true, metricsPeers: [{podSelector: {matchLabels: {app: prometheus}}}]}
operator: {secretPrefix: kafka-, passwordOverlap: 0s}
portForward: {enabled: false}
broker: {clusterID: eu-1}
storage: {pool: [{name: bulk, size: 1Gi}, {name: fast, size: 1Gi}]}
topics: {keepDeleted: 168h}
users: {allowClusterAccess: false, secretNamespaces: [absent]}
authorization: {type: simple}
mirrors: {secrets: [source]}`,
		lacking: `
networkPolicy: {trustedNamespaces: ["*"]}
storage: {pool: [{name: fast, size: 1Gi}]}
authorization: {type: simple}`,
		explicit: `
networkPolicy: {enabled: false, metricsPeers: [], trustedNamespaces: ["*"]}
operator: {secretPrefix: "", passwordOverlap: 1h}
portForward: {enabled: true}
broker: {clusterID: ""}
storage: {replaceClaims: [kaas-vol-bulk], pool: [{name: fast, size: 1Gi}]}
topics: {keepDeleted: 24h}
users: {allowClusterAccess: true, secretNamespaces: []}
authorization: {type: simple}
mirrors: {secrets: []}`,
		refusals: []string{
			"has networkPolicy.enabled: true,", "has networkPolicy.metricsPeers:", "has operator.secretPrefix: kafka-,",
			"has operator.passwordOverlap: 0s,", "has portForward.enabled: false,", "has broker.clusterID: eu-1,",
			"storage.replaceClaims={kaas-vol-bulk}'", "has topics.keepDeleted: 168h,", "has users.allowClusterAccess: false,",
			"has users.secretNamespaces: absent,", "has mirrors.secrets: source,",
		},
	},
	"operator": {
		installed: `operator: {enabled: false}`,
		lacking:   `networkPolicy: {trustedNamespaces: []}`,
		explicit:  `{operator: {enabled: true}, networkPolicy: {trustedNamespaces: []}}`,
		refusals:  []string{"has operator.enabled: false,"},
	},
	"listeners": {
		installed: `
listeners:
  - {name: own, port: 9092, tls: true, configuration: {brokerCertChainAndKey: {secretName: mine}}}
  - {name: issued, port: 9095, tls: true, configuration: {issuerRef: {name: company}}}
  - {name: outside, port: 9093, type: loadbalancer, configuration: {loadBalancerSourceRanges: [10.0.0.0/8], class: example.com/private,
      bootstrap: {annotations: {internal: "true"}}, perBrokerAnnotationsTemplate: {internal: "true"},
      brokers: [{broker: 0, annotations: {internal: "true"}}]}}
  - {` + tokenListener + `, groupsClaim: groups, fallbackUserNameClaim: azp, fallbackUserNamePrefix: svc-,
      maxSecondsWithoutReauthentication: 60, tlsTrustedCertificates: [{secretName: issuer}]}}`,
		lacking: `
networkPolicy: {trustedNamespaces: ["*"]}
listeners:
  - {name: own, port: 9092, tls: true}
  - {name: issued, port: 9095, tls: true}
  - {name: outside, port: 9093, type: loadbalancer}
  - {` + tokenListener + `}}`,
		explicit: `
networkPolicy: {trustedNamespaces: ["*"]}
listeners:
  - {name: own, port: 9092, tls: true, configuration: {brokerCertChainAndKey: {}}}
  - {name: issued, port: 9095, tls: true, configuration: {issuerRef: {}}}
  - {name: outside, port: 9093, type: loadbalancer, configuration: {loadBalancerSourceRanges: [], class: "",
      bootstrap: {annotations: {}}, perBrokerAnnotationsTemplate: {}, brokers: []}}
  - {` + tokenListener + `, groupsClaim: "", fallbackUserNameClaim: "", fallbackUserNamePrefix: "",
      maxSecondsWithoutReauthentication: 0, tlsTrustedCertificates: []}}`,
		refusals: []string{
			"own has configuration.brokerCertChainAndKey", "issued has configuration.issuerRef",
			"outside has configuration.loadBalancerSourceRanges", "outside has configuration.class", "outside has configuration.brokers",
			"outside has configuration.bootstrap.annotations", "outside has configuration.perBrokerAnnotationsTemplate",
			"authentication.groupsClaim", "authentication.fallbackUserNameClaim", "authentication.fallbackUserNamePrefix",
			"authentication.maxSecondsWithoutReauthentication", "authentication.tlsTrustedCertificates",
		},
	},
}

// apply installs or upgrades the release kaas with a values file of this text.
func (c cluster) apply(t *testing.T, chart, namespace, values string, flags ...string) (message string, ok bool) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "values.yaml")
	if err := os.WriteFile(file, []byte(values), 0o600); err != nil {
		t.Fatal(err)
	}
	arguments := []string{"upgrade", "--install", "kaas", chart, "--namespace", namespace, "--skip-crds", "--disable-openapi-validation", "--values", file}
	_, message, ok = runHelmOn(t, c.kubeconfig, append(arguments, flags...)...)
	return message, ok
}

func (c cluster) mustApply(t *testing.T, chart, namespace, values string, flags ...string) {
	t.Helper()
	if message, ok := c.apply(t, chart, namespace, values, flags...); !ok {
		t.Fatal(message)
	}
}

func (c cluster) mustRefuseValues(t *testing.T, namespace, values string, refusals ...string) {
	t.Helper()
	message, ok := c.apply(t, chartDir, namespace, values)
	if ok {
		t.Fatalf("these values are accepted:%s", values)
	}
	for _, words := range refusals {
		if !strings.Contains(message, words) {
			t.Errorf("Helm does not say %q:\n%s", words, message)
		}
	}
}

// Each guarded value must survive an upgrade from the last release, one from this chart, and a reinstall.
func TestGuardedValues(t *testing.T) {
	testtier.Nightly(t)
	c := startCluster(t)
	for namespace, test := range guardedCases {
		t.Run(namespace, func(t *testing.T) {
			c.namespace(t, namespace)
			c.mustApply(t, releasedChart(t, lastRelease), namespace, test.installed)
			c.mustRefuseValues(t, namespace, test.lacking, test.refusals...)
			c.mustApply(t, chartDir, namespace, test.installed, "--set", trustAll)
			c.mustRefuseValues(t, namespace, test.lacking, test.refusals...)
			c.play(t, namespace, "uninstall")
			c.mustRefuseValues(t, namespace, test.lacking, test.refusals...)
			c.mustApply(t, chartDir, namespace, test.explicit)
			c.mustApply(t, chartDir, namespace, test.lacking)
		})
	}
	t.Run("the claim of the last release", c.refusesUnknownClaim)
	t.Run("an existing claim", c.guardsExistingClaim)
	t.Run("a deleted claim", c.forgetsDeletedClaim)
	t.Run("no trusted namespace with reused values", c.confinesReusedValues)
}

const securedValues = `
listeners: [{name: apps, port: 9093, tls: true, authentication: {type: scram-sha-512}}]
authorization: {type: simple}
broker: {config: {log.retention.ms: -1}}
`

func (c cluster) refusesUnknownClaim(t *testing.T) {
	const namespace = "unknown"
	c.namespace(t, namespace)
	c.mustApply(t, releasedChart(t, lastRelease), namespace, securedValues)
	c.play(t, namespace, "uninstall")
	c.mustRefuseValues(t, namespace, "{}", `kaas\.remove\.protections=tls\,authentication\,acls'`, `log\.retention\.hours`)
	c.mustRefuse(t, "kaas-data has no record", "other", namespace, "storage.existingClaim=kaas-data")
	c.mustApply(t, chartDir, namespace, securedValues)

	// The record that a rollback leaves behind says nothing about what the older release did afterwards.
	c.mustApply(t, releasedChart(t, lastRelease), namespace, securedValues)
	c.play(t, namespace, "uninstall")
	c.mustRefuseValues(t, namespace, "broker: {config: {log.retention.hours: 168}}", "kaas-data has no record")
	c.mustApply(t, chartDir, namespace, `broker: {config: {log.retention.hours: 168, kaas.remove.protections: "tls,authentication,acls"}}`)
}

func (c cluster) guardsExistingClaim(t *testing.T) {
	const namespace, claim = "existing", "storage: {existingClaim: mine}\n"
	c.namespace(t, namespace)
	create := func(manifest string) { c.MustKubectl(t, manifest, "create", "--namespace", namespace, "-f", "-") }
	create(`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: mine},
  spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}}`)
	c.mustApply(t, chartDir, namespace, claim+"topics: {admissionPolicy: true}\nremoteStorage: {url: s3://cold/kaas}")
	c.play(t, namespace, "uninstall")
	c.mustRefuseValues(t, namespace, claim, "has topics.admissionPolicy: true,", "would remove the remote store")

	// The brokers of the last release leave only their Lease.
	c.MustKubectl(t, "", "delete", "--namespace", namespace, "configmap", "kaas-record.kaas")
	create(`{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: kaas-controller}}`)
	c.mustRefuseValues(t, namespace, claim, "mine has no record")
}

func (c cluster) forgetsDeletedClaim(t *testing.T) {
	const namespace = "deleted"
	c.namespace(t, namespace)
	c.mustApply(t, chartDir, namespace, securedValues)
	c.play(t, namespace, "uninstall")
	c.mustRefuse(t, "cluster: tls, authentication, acls.", "other", namespace, "storage.existingClaim=kaas-data")
	c.MustKubectl(t, "", "patch", "pvc", "kaas-data", "--namespace", namespace, "--type=merge", "-p", `{"metadata": {"finalizers": null}}`)
	c.MustKubectl(t, "", "delete", "pvc", "kaas-data", "--namespace", namespace)
	c.mustApply(t, chartDir, namespace, "{}")
}

// --reuse-values brings along networkPolicy.enabled=false, the default of the last release.
func (c cluster) confinesReusedValues(t *testing.T) {
	const namespace = "confined"
	c.namespace(t, namespace)
	c.play(t, namespace, "released")
	c.mustApply(t, chartDir, namespace, "{}", "--reuse-values", "--set", "networkPolicy.trustedNamespaces={}")
	from := c.MustKubectl(t, "", "get", "networkpolicy/kaas-brokers", "--namespace", namespace, "-o", "jsonpath={.spec.ingress[0].from}")
	if from != `[{"podSelector":{}}]` {
		t.Errorf("the listener admits %s", from)
	}
}

// An upgrade with only the advised value would drop all others.
func TestAdvisedUpgradesKeepValues(t *testing.T) {
	files, err := filepath.Glob(chartDir + "/templates/*.t*")
	if err != nil || len(files) == 0 {
		t.Fatalf("no templates: %v", err)
	}
	advice := regexp.MustCompile("(?i)upgrade (again )?with(out)? |run `helm upgrade")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			if advice.MatchString(line) && !strings.Contains(line, "--reuse-values") && !strings.Contains(line, "your values") {
				t.Errorf("%s: %s", filepath.Base(file), line)
			}
		}
	}
	_, message, _ := runHelm(t, "template", "kaas", chartDir, "--set", "broker.replicaCount=3")
	if !strings.Contains(message, "keep its other values") {
		t.Errorf("a refusal with --set says only: %s", message)
	}
}
