package chart

import (
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

const (
	lastRelease = "a57a5c45"
	// trustAll lets an upgrade from a release that admitted all namespaces pass.
	trustAll = "networkPolicy.trustedNamespaces={*}"
	secured  = "listeners[0].name=apps,listeners[0].port=9093,listeners[0].tls=true,listeners[0].authentication.type=scram-sha-512"
)

// setting is the value for one key of broker.config.
func setting(key, value string) string {
	return "broker.config." + strings.ReplaceAll(key, ".", `\.`) + "=" + value
}

// refusalOf returns the message with which Helm must refuse an upgrade.
func (c cluster) refusalOf(t *testing.T, namespace string, values ...string) string {
	t.Helper()
	message, ok := c.install(t, "kaas", namespace, values...)
	if ok {
		t.Fatalf("%v is accepted", values)
	}
	return message
}

// refusesMissingValues upgrades the last release, whose brokers store no protections, without its values.
func (c cluster) refusesMissingValues(t *testing.T) {
	const namespace = "forgotten"
	guarded := []struct{ installed, refusal, explicit string }{
		{secured, "protections from the cluster: tls, authentication, acls", setting("kaas.remove.protections", `tls\,authentication\,acls`)},
		{"authorization.type=simple", `kaas\.remove\.protections=tls\,authentication\,acls'`, "authorization.type="},
		{setting("log.retention.ms", "-1"), "have log.retention.ms=-1,", setting("log.retention.hours", "1")},
		{setting("log.cleanup.policy", "compact"), "have log.cleanup.policy=compact,", setting("log.cleanup.policy", "delete")},
		{setting("offsets.retention.minutes", "20160"), "have offsets.retention.minutes=20160,", setting("offsets.retention.minutes", "60")},
		{setting("kaas.topic.soft.delete.ms", "1d"), "have kaas.topic.soft.delete.ms=1d,", setting("kaas.topic.soft.delete.ms", "0")},
		{"broker.retentionCheckIntervalSeconds=0", "have log.retention.check.interval.ms=0,", "broker.retentionCheckIntervalSeconds=300"},
		{"topics.keepDeleted=168h", "has topics.keepDeleted: 168h,", "topics.keepDeleted=0"},
		{"topics.gitWins=true", "has topics.gitWins: true,", "topics.gitWins=false"},
		{"users.allowClusterAccess=false", "has users.allowClusterAccess: false,", "users.allowClusterAccess=true"},
		{"mirrors.allowedNetworks={192.0.2.0/24}", "has mirrors.allowedNetworks: 192.0.2.0/24,", "mirrors.allowedNetworks={192.0.2.1}"},
		{"operator.clientsCa.existingSecret=people", "has operator.clientsCa.existingSecret: people,", "operator.clientsCa.existingSecret="},
		{"backup.schedule=@daily,backup.existingSecret=restic,backup.keep.monthly=12,backup.exportSecrets=false", `has backup.schedule: "@daily",`, "backup.schedule="},
		{"networkPolicy.enabled=false", "from the listener plain, and Prometheus", "networkPolicy.trustedNamespaces={}"},
	}
	var installed, explicit []string
	for _, value := range guarded {
		installed = append(installed, value.installed)
		explicit = append(explicit, value.explicit)
	}
	c.namespace(t, namespace)
	if message, ok := c.installChart(t, releasedChart(t, lastRelease), "kaas", namespace, installed...); !ok {
		t.Fatal(message)
	}
	message := c.refusalOf(t, namespace, "broker.replicaCount=1")
	for _, value := range guarded {
		if !strings.Contains(message, value.refusal) {
			t.Errorf("without %s, Helm does not say %q:\n%s", value.installed, value.refusal, message)
		}
	}
	c.mustInstall(t, "kaas", namespace, append(installed, trustAll)...)
	for _, refusal := range []string{"has backup.keep.monthly: 12,", "has backup.exportSecrets: false,"} {
		c.mustRefuse(t, refusal, "kaas", namespace, "backup.schedule=@daily,backup.existingSecret=restic")
	}
	c.mustInstall(t, "kaas", namespace, explicit...)
}

// refusesCutOffUsers upgrades the last release, whose brokers accept the password of a user with unenforced ACLs.
func (c cluster) refusesCutOffUsers(t *testing.T) {
	const namespace = "unenforced"
	c.namespace(t, namespace)
	c.play(t, namespace, "released "+secured)
	c.MustKubectl(t, `{"apiVersion": "kaas.rs/v1alpha1", "kind": "KafkaUser", "metadata": {"name": "ada"}, "spec": {
  "authentication": {"type": "scram-sha-512"},
  "authorization": {"type": "simple", "acls": [{"resource": {"type": "topic", "name": "news"}, "operations": ["Read"]}]}}}`,
		"create", "--namespace", namespace, "-f", "-")
	c.patchStatus(t, namespace, "kafkauser/ada", `{"secret": "ada", "username": "ada"}`)
	c.mustRefuse(t, "such as ada, would be cut off", "kaas", namespace, secured, trustAll)
	c.play(t, namespace, "current users.allowUnenforcedACLs=true "+secured)
	c.patchStatus(t, namespace, "kafkauser/ada", `{"username": null}`) // as brokers that withhold its password write it
	c.play(t, namespace, "current "+secured)
}

func (c cluster) refusesLowerFormatLevel(t *testing.T) {
	const namespace = "level"
	c.namespace(t, namespace)
	c.play(t, namespace, "released")
	c.patchStatus(t, namespace, "kafkacluster/kaas", `{"formatLevel": 4}`)
	c.mustRefuse(t, "--reuse-values --set broker.formatLevel=5", "kaas", namespace, trustAll)
	c.MustKubectl(t, "", "scale", "--namespace", namespace, "statefulset/kaas", "--replicas", "0")
	c.play(t, namespace, "current")
	c.patchStatus(t, namespace, "kafkacluster/kaas", `{"formatLevel": 5}`)
	c.play(t, namespace, "current")
}

func (c cluster) patchStatus(t *testing.T, namespace, object, status string) {
	t.Helper()
	c.MustKubectl(t, "", "patch", "--namespace", namespace, object, "--subresource=status", "--type=merge", "-p", `{"status": `+status+"}")
}

// Each case installs values, and upgrades to others. Helm must accept those without a refusal.
func TestRemovals(t *testing.T) {
	testtier.Nightly(t)
	c := startCluster(t)
	const (
		none  = "broker.replicaCount=1"
		open  = ",listeners[1].name=plain,listeners[1].port=9092"
		peers = ",listeners[0].networkPolicyPeers[0].podSelector.matchLabels.app=shop"
		team  = "authorization.type=simple,teams[0].namespace=shop"

		ownCA  = ",listeners[0].authentication.clientCa.secretName=people"
		rules  = ",auth.sslPrincipalMappingRules=RULE:^CN=(.*)$/$1/"
		backup = "backup.schedule=@daily,backup.existingSecret=restic"
		tokens = ",listeners[0].authentication.type=oauth,listeners[0].authentication.validIssuerUri=https://id.example.com," +
			"listeners[0].authentication.jwksEndpointUri=https://id.example.com/keys,listeners[0].authentication.checkAudience=false"
		claim = ",listeners[0].authentication.userNameClaim=email"
	)
	certificates := strings.Replace(secured, "scram-sha-512", "tls", 1)
	ownRules := "," + setting("listener.name.apps.ssl.principal.mapping.rules", "RULE:^CN=(.*)$/$1/U")
	for namespace, test := range map[string]struct{ from, to, refusal string }{
		"open-listener-added":   {secured, secured + open, "cluster: tls, authentication."},
		"open-listener-removed": {secured + open, secured, ""},
		"tls-lost":              {secured, secured + ",listeners[0].tls=false", "cluster: tls."},
		"certificates-lost":     {certificates, certificates + ",auth.enabled=false", "cluster: authentication."},
		"other-protection":      {"authorization.type=simple", setting("kaas.remove.protections", "tls"), "cluster: acls."},
		"longer-retention":      {setting("log.retention.hours", "24"), none, ""},
		"weaker-key-remains":    {setting("log.retention.ms", "-1") + "," + setting("log.retention.hours", "24"), setting("log.retention.hours", "24"), "log.retention.ms=-1"},
		"peers-lost":            {secured + peers, secured, "The listener apps has networkPolicyPeers"},
		"peers-kept":            {secured + peers, secured + peers, ""},
		"namespaces-lost":       {"networkPolicy.trustedNamespaces={shop}", none, "trustedNamespaces={shop}'"},
		"policies-added":        {"networkPolicy.enabled=false", none, "cut off clients in other namespaces"},
		"ca-lost":               {certificates + ownCA, certificates, "trusts the CA in the Secret people"},
		"both-cas-lost":         {certificates + ownCA + ",listeners[0].authentication.clientCa.trustOperatorCa=true", certificates, "the Secret people"},
		"ca-given-up":           {certificates + ownCA, certificates + strings.Replace(ownCA, "people", "kaas-clients-ca-cert", 1), ""},
		"operator-ca-kept":      {certificates, certificates, ""},
		"rules-lost":            {certificates + rules, certificates, `'broker.config.ssl\.principal\.mapping\.rules=DEFAULT'`},
		"rules-given-up":        {certificates + rules, certificates + "," + setting("ssl.principal.mapping.rules", "DEFAULT"), ""},
		"own-rules-lost":        {certificates + rules + ownRules, certificates + rules, "has ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/U,"},
		"rules-kept":            {certificates + rules + ownRules, certificates + ownRules, ""},
		"claim-lost":            {secured + tokens + claim, secured + tokens, "has sasl.oauthbearer.sub.claim.name=email,"},
		"host-lost":             {backup + ",backup.host=eu", backup, "has backup.host: eu,"},
		"host-given-up":         {backup + ",backup.host=eu", backup + ",backup.host=", ""},
		"default-host-kept":     {backup, backup, ""},
		"teams-lost":            {team, "authorization.type=simple", "has teams: [shop]"},
	} {
		t.Run(namespace, func(t *testing.T) {
			c.namespace(t, namespace)
			c.mustInstall(t, "kaas", namespace, test.from)
			if test.refusal == "" {
				c.mustInstall(t, "kaas", namespace, test.to)
			} else {
				c.mustRefuse(t, test.refusal, "kaas", namespace, test.to)
			}
		})
	}
	t.Run("production values of the last release", func(t *testing.T) {
		const namespace = "production"
		c.namespace(t, namespace)
		previous := releasedChart(t, lastRelease)
		for _, chart := range []string{previous, chartDir} {
			if _, message, ok := runHelmOn(t, c.kubeconfig, "upgrade", "--install", "kaas", chart, "--namespace", namespace, "--skip-crds",
				"--values", previous+"/values-production.yaml", "--set", "storage.className=nfs,backup.existingSecret=restic"); !ok {
				t.Fatal(message)
			}
		}
		c.play(t, namespace, "rollback 1")
	})
	t.Run("reused values of the last release", func(t *testing.T) {
		const namespace = "reused"
		c.namespace(t, namespace)
		if message, ok := c.installChart(t, releasedChart(t, lastRelease), "kaas", namespace); !ok {
			t.Fatal(message)
		}
		upgrade := []string{"upgrade", "kaas", chartDir, "--namespace", namespace, "--disable-openapi-validation", "--reuse-values"}
		if _, message, _ := runHelmOn(t, c.kubeconfig, upgrade...); !strings.Contains(message, "would cut off Prometheus") {
			t.Errorf("Helm says: %s", message)
		}
		if _, message, ok := runHelmOn(t, c.kubeconfig, slices.Concat(upgrade, []string{"--set", trustAll})...); !ok {
			t.Fatal(message)
		}
		c.play(t, namespace, "rollback 1")
	})
}
