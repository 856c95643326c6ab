package live

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestScheduledBackup follows the manual for two brokers with three volumes. Between
// the backup and the restore, the schedule takes a second backup and the namespace is deleted.
func TestScheduledBackup(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "keeps restic's repository in a folder of the node")
	if os.Getenv("KAAS_LIVE_RESTIC") == "" {
		t.Skip("the rig has no image of restic")
	}
	inParallelAtOnce(t)
	n := newNamespace(t, "scheduled")
	page := n.openResticPage()
	page.enter("helm install kaas deploy/helm/kaas -n kafka --values values.yaml --wait")
	n.apply(onBulk("letters") + userManifest("shop", "type: scram-sha-512"))
	id := n.ready("letters")
	n.write("letters", "a", "b")
	n.consumeNext("letters")
	n.kubectl("wait", "--for=condition=Ready", "kafkauser/shop", "--timeout", waitTimeout.String())
	shop := n.credentialsOf("shop")

	n.kubectl("create", "secret", "generic", "of-another-application")
	page.followThrough("kubectl delete")
	first := n.awaitBackupAfter("")
	n.write("letters", "c")
	n.kubectl("patch", "cronjob/kaas-backup", "--patch", `{"spec": {"schedule": "* * * * *"}}`)
	n.eventually("the schedule starts a backup", func() bool { return n.get("cronjob/kaas-backup", "{.status.lastScheduleTime}") != "" })
	n.kubectl("patch", "cronjob/kaas-backup", "--patch", `{"spec": {"suspend": true}}`)
	n.awaitBackupAfter(first)
	n.eventually("no backup runs", func() bool { return n.get("cronjob/kaas-backup", "{.status.active}") == "" })
	if _, err := n.tryKubectl("exec", "kaas-0", "--", "/kaas", "snapshots", "verify", "/data/.kaas-snapshots/backup"); err == nil {
		t.Error("the backup has left its snapshot")
	}
	n.write("letters", "after the backup")
	if _, err := n.run("", "helm", "upgrade", "kaas", os.Getenv("KAAS_LIVE_CHART"), "--namespace", n.name, "--reuse-values",
		"--set", "backup.restore=latest"); err == nil || !strings.Contains(err.Error(), "needs empty volumes") {
		t.Errorf("a restore over running brokers: %v", err)
	}
	n.kubectl("delete", "namespace", n.name, "--timeout", waitTimeout.String())

	page.followThrough("kubectl create namespace")
	n.kubectl("label", "namespace", n.name, "pod-security.kubernetes.io/enforce=restricted", testLabel+"=true")
	page.claimRepository()
	page.followThrough("kubectl rollout status")

	if now := n.ready("letters"); now != id {
		t.Errorf("the topic had the id %s, and has %s", id, now)
	}
	if next := n.consumeNext("letters"); next != "b" {
		t.Errorf("the group continues with %q", next)
	}
	n.write("letters", "d")
	n.expect("letters", "a", "b", "c", "d")
	n.kubectl("wait", "--for=condition=Ready", "kafkauser/shop", "--timeout", waitTimeout.String())
	if err := shop.produce("shop"); err != nil {
		t.Errorf("shop cannot write with its old credentials: %v", err)
	}
	n.eventually("the resource shows that retention is paused", func() bool {
		return n.get("kafkatopic/letters", `{.spec.config.kaas\.cleanup\.paused}`) == "true"
	})

	const failure = `{.status.conditions[?(@.type=="BackupFailed")].message}`
	n.kubectl("create", "job", "refused", "--from", "cronjob/kaas-backup")
	n.eventually("the restored cluster's backup is refused", func() bool {
		return strings.Contains(n.get("kafkacluster/kaas", failure), "kaas backups adopt") &&
			n.kubectl("get", "events", "--field-selector", "reason=BackupFailed", "-o", "name") != ""
	})
	n.kubectl("delete", "job/refused", "--cascade=foreground")
	n.kubectl("wait", "--for=condition=Ready", "kafkacluster/kaas", "--timeout", waitTimeout.String())
	page.followThrough("kubectl delete")
	n.kubectl("create", "job", "adopted", "--from", "cronjob/kaas-backup")
	n.awaitBackupAfter("")
	n.eventually("the condition ends", func() bool { return n.get("kafkacluster/kaas", failure) == "" })
	if n.get("secret/of-another-application", "{.metadata.name}") != "" {
		t.Error("the backup holds the Secret of another application")
	}
}

func (n *namespace) awaitBackupAfter(earlier string) (stamp string) {
	n.t.Helper()
	n.eventually("the KafkaCluster shows a new backup", func() bool {
		stamp = n.get("kafkacluster/kaas", "{.status.lastBackupTime}")
		return stamp > earlier
	})
	return stamp
}

// resticPage types the page's commands for the test's namespace.
type resticPage struct {
	*namespace

	dir, repository string
	commands        []command
	values          string // for each helm install and upgrade
}

// openResticPage writes the files that the page expects. The repository is a volume of another
// namespace, and has the same path on the node and in the pods.
func (n *namespace) openResticPage() *resticPage {
	n.t.Helper()
	store := newNamespace(n.t, n.name+"-repository")
	store.apply("{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: repository}, " +
		"spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}")
	p := &resticPage{namespace: n, repository: store.folderOf("repository"), values: smallRequests + "," + sharedStorage()}
	p.dir, p.commands = openPage(n.t, scheduledBackup...)
	for name, text := range map[string]string{
		"restic.env": fmt.Sprintf("RESTIC_REPOSITORY=%s\nRESTIC_PASSWORD=for-this-test\n", p.repository),
		"values.yaml": `broker: {replicaCount: 2, minReadySeconds: 1, config: {kaas.address.settle.ms: 0}}
storage: {controlPlane: {enabled: true}, pool: [{name: bulk, size: 1Gi}]}
authorization: {type: simple, superUsers: ["User:ANONYMOUS"]}
listeners:
  - {name: plain, port: 9092}
  - {name: passwords, port: 9095, tls: true, authentication: {type: scram-sha-512}}
`,
		"rig.yaml": fmt.Sprintf(`backup:
  image: {repository: restic, tag: test}
  resources: {requests: {cpu: 10m}}
  extraVolumes: [{name: repository, persistentVolumeClaim: {claimName: repository}}]
  extraVolumeMounts: [{name: repository, mountPath: %q}]
`, p.repository),
	} {
		if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600); err != nil {
			n.t.Fatal(err)
		}
	}
	p.claimRepository()
	return p
}

func (p *resticPage) claimRepository() {
	p.t.Helper()
	volume := strings.TrimSpace(p.create(fmt.Sprintf("{apiVersion: v1, kind: PersistentVolume, metadata: {generateName: repository-}, "+
		"spec: {accessModes: [ReadWriteMany], capacity: {storage: 1Gi}, hostPath: {path: %q}}}", p.repository)))
	p.t.Cleanup(func() { _, _ = p.tryKubectl("delete", "pv", volume, "--wait=false") })
	p.apply("{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: repository}, spec: {storageClassName: '', " +
		"volumeName: " + volume + ", accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}}")
}

func (p *resticPage) create(manifest string) (name string) {
	p.t.Helper()
	name, err := run(manifest, "kubectl", "create", "-f", "-", "-o", "jsonpath={.metadata.name}")
	if err != nil {
		p.t.Fatal(err)
	}
	return name
}

// followThrough types the next commands, up to the one that contains last.
func (p *resticPage) followThrough(last string) {
	p.t.Helper()
	for len(p.commands) > 0 {
		text := p.commands[0].text
		p.commands = p.commands[1:]
		if p.enter(text); strings.Contains(text, last) {
			return
		}
	}
	p.t.Fatalf("the page has no command with %q", last)
}

func (p *resticPage) enter(text string) {
	p.t.Helper()
	p.t.Logf("$ %s", text)
	text = strings.NewReplacer(
		" kafkauser", " kafkauser", " kafka", " "+p.name, "kaas.kafka", "kaas."+p.name, "24h", waitTimeout.String(),
		") restic ", ") "+os.Getenv("KAAS_LIVE_RESTIC")+" --no-cache ",
	).Replace(text)
	switch {
	case strings.HasPrefix(text, "helm test "):
	case strings.HasPrefix(text, "helm "):
		helm, _, _ := strings.Cut(text, " | ")
		text = fmt.Sprintf("%s --values rig.yaml --set-string %q --set %q%s",
			helm, imageValues(os.Getenv("KAAS_LIVE_IMAGE")), p.values, text[len(helm):])
	case strings.HasSuffix(text, " init"): // the pods have another user
		text += fmt.Sprintf(" && chmod -R a+rwX %q", p.repository)
	}
	command{text: text}.follow(p.t, p.dir)
}

// TestBackupWithCertificatesAndTiering backs up a cluster whose only listener wants certificates.
func TestBackupWithCertificatesAndTiering(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "keeps restic's repository in a folder of the node")
	if os.Getenv("KAAS_LIVE_RESTIC") == "" {
		t.Skip("the rig has no image of restic")
	}
	inParallel(t)
	n := newNamespace(t, "certified")
	page := n.openResticPage()
	const values = `authorization: {type: simple}
remoteStorage: {url: "file:///cold", existingClaim: cold}
listeners: [{name: certs, port: 9093, tls: true, authentication: {type: tls}}]
`
	if err := os.WriteFile(filepath.Join(page.dir, "values.yaml"), []byte(values), 0o600); err != nil {
		t.Fatal(err)
	}
	n.apply("{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: cold}, " +
		"spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}}")
	page.enter("helm install kaas deploy/helm/kaas -n kafka --values values.yaml --wait")
	n.apply(userManifest("shop", "type: tls") + `---
{apiVersion: kaas.rs/v1alpha1, kind: KafkaTopic, metadata: {name: shop}, spec: {config: {remote.storage.enable: true, local.retention.ms: 1}}}
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: kaas-backup-login}
spec:
  authentication: {type: tls}
  authorization: {type: simple, acls: [{resource: {type: cluster}, operations: [Alter]}]}
`)
	n.ready("shop")
	n.kubectl("wait", "--for=condition=Ready", "kafkausers", "--all", "--timeout", waitTimeout.String())
	if err := n.credentialsOf("shop").produce("shop"); err != nil {
		t.Fatal(err)
	}
	cold := n.folderOf("cold")
	n.eventually("the record is in the remote store", func() bool {
		objects, _ := filepath.Glob(filepath.Join(cold, "*", "shop", "*", "0", "*"))
		return len(objects) > 0
	})
	page.followThrough("kubectl delete")
	n.awaitBackupAfter("")
}

// TestBackupThatNeverStartsIsReported lets a Job wait in vain for its Secret, so only the operator sees it.
func TestBackupThatNeverStartsIsReported(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "keeps restic's repository in a folder of the node")
	inParallel(t)
	n := newNamespace(t, "unstarted")
	n.openResticPage().enter("helm install kaas deploy/helm/kaas -n kafka --set backup.schedule=@yearly,backup.existingSecret=missing --wait")
	n.kubectl("create", "job", "stuck", "--from", "cronjob/kaas-backup")
	n.kubectl("patch", "job/stuck", "--patch", `{"spec": {"activeDeadlineSeconds": 1}}`)
	shown := func() (places int) {
		status, _ := n.tryKubectl("exec", "kaas-0", "--", "/kaas", "status")
		for _, text := range []string{status, n.get("kafkacluster/kaas", `{.status.conditions[?(@.type=="BackupFailed")].message}`)} {
			places += strings.Count(text, "the Job stuck has failed")
		}
		return places
	}
	n.eventually("the condition and kaas status name the Job", func() bool { return shown() == 2 })
	n.kubectl("wait", "--for=condition=Ready", "kafkacluster/kaas", "--timeout", waitTimeout.String())
	n.kubectl("delete", "job/stuck")
	n.eventually("neither names it", func() bool { return shown() == 0 })
}
