package live

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestProductionValues follows the install page, and checks that each part of the file has its effect.
func TestProductionValues(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "keeps restic's repository in a folder of the node")
	if os.Getenv("KAAS_LIVE_RESTIC") == "" {
		t.Skip("the rig has no image of restic")
	}
	n := newNamespace(t, "production")
	n.installStandInCRD("monitoring.coreos.com", "PodMonitor", "Namespaced", "v1", "")
	n.installStandInCRD("monitoring.coreos.com", "PrometheusRule", "Namespaced", "v1", "")
	n.applyExampleClass("nfs-csi")
	page := n.openResticPage()
	page.values = smallRequests                                        // the page names the class
	page.commands = commandsOfPages(t, checkout(t), production...)[1:] // the namespace exists
	for i, c := range page.commands {
		if strings.HasPrefix(c.text, "helm install") { // the rig has one machine, one disk behind FUSE, and no Prometheus
			for n, check := range []string{"backup", "brokers", "file-system", "space", "metrics"} {
				page.commands[i].text += fmt.Sprintf(" --set 'test.doctor.accept[%d]=%s'", n+1, check) // after the page's own
			}
		}
	}
	t.Cleanup(func() {
		if log, _ := n.tryKubectl("logs", "kaas-test"); t.Failed() || !strings.Contains(log, "0 failed, 0 not checked") || strings.Contains(log, "fsGroup") {
			t.Errorf("kaas doctor has printed:\n%s", log)
		}
	})
	page.followThrough("helm test")
	n.storageWasCheckedFirst()

	if ready := n.pods(); len(ready) != 3 {
		t.Errorf("the brokers %q are ready", ready)
	}
	n.kubectl("get", "pvc/kaas-cluster", "networkpolicy/kaas-brokers", "podmonitor/kaas", "prometheusrule/kaas")
	n.apply(userManifest("shop", "type: scram-sha-512"))
	n.kubectl("wait", "--for=condition=Ready", "kafkauser/shop", "--timeout", waitTimeout.String())
	shop := n.credentialsOf("shop")
	if protocol := string(shop["security.protocol"]); protocol != "SASL_SSL" {
		t.Errorf("clients use %s", protocol)
	}
	if err := shop.tryProduce("kaas-helm-test"); !isDenial(err) {
		t.Errorf("a user without an ACL gets %v", err)
	}

	admin := func(command string) string {
		t.Helper()
		return n.kubectl(strings.Fields("exec kaas-0 -- /kaas " + command)...)
	}
	admin("topics create shop")
	if err := shop.produce("shop"); err != nil {
		t.Error(err)
	}
	admin("produce --topic shop hello")
	for command, want := range map[string]string{
		"doctor": "both claims are on one file system", "volumes": "takes no topics", "clients close --user shop": " closed",
		"consume -e --topic shop": "hello", "rotate-keys": "storage.rotateKeys=true", "backups create": "--from cronjob/kaas-backup",
		// A command that names its connection gets no credentials.
		"topics -b kaas-bootstrap:9093 --command-config /client/apps.properties": "cannot ask the Kafka",
		"topics -b localhost:19092": "cannot ask the Kafka",
	} {
		if output, err := n.tryKubectl(strings.Fields("exec kaas-0 -- /kaas " + command)...); !strings.Contains(fmt.Sprint(output, err), want) {
			t.Errorf("kaas %s does not print %q: %v\n%s", command, want, err, output)
		}
	}
	admin("clients list")
	admin("quotas set --default user producer_byte_rate=50MB consumer_byte_rate=100MB")
	admin("topics delete shop")
	admin("topics restore shop")
	admin("topics alter --delete-config kaas.cleanup.paused shop")
	n.ready("shop")

	if archive := admin("doctor --report -"); !strings.Contains(archive, "\x1f\x8b") {
		t.Errorf("the report is no gzip file: %.100q", archive)
	}
	n.awaitBackupAfter("")
	n.eventually("the cluster has no problems", func() bool { return strings.Contains(admin("status"), "No problems.") })
}
