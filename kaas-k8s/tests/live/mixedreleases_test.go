package live

import (
	"os"
	"strings"
	"testing"
)

// TestUpgradeWithBackupAndOperator halts a rollout before its first broker, so the new backup Job and
// the new operator meet brokers of the previous release.
func TestUpgradeWithBackupAndOperator(t *testing.T) {
	previousChart, previousImage := os.Getenv("KAAS_LIVE_PREVIOUS_CHART"), os.Getenv("KAAS_LIVE_PREVIOUS_IMAGE")
	if previousChart == "" || os.Getenv("KAAS_LIVE_RESTIC") == "" {
		t.Skip("no previous version or no restic: `make nightly JOB=kubernetes-upgrade` provides both")
	}
	n := newNamespace(t, "upgrade-halted")
	chart, image := os.Getenv("KAAS_LIVE_CHART"), os.Getenv("KAAS_LIVE_IMAGE")
	page := n.openResticPage()
	n.kubectl("create", "secret", "generic", "restic", "--from-env-file", page.dir+"/restic.env")
	page.enter("env $(cat restic.env) restic init")
	upgrade := func(chart, image string, flags ...string) {
		t.Helper()
		n.applyCRDs(chart)
		arguments := []string{
			"upgrade", "--install", "kaas", chart, "--namespace", n.name, "--set-string", imageValues(image),
			"--values", page.dir + "/values.yaml", "--values", page.dir + "/rig.yaml",
			"--set", page.values + ",backup.existingSecret=restic,backup.schedule=@yearly",
		}
		if _, err := run("", "helm", append(arguments, flags...)...); err != nil {
			t.Fatal(err)
		}
		n.kubectl("rollout", "status", "deployment/kaas-operator", "--timeout", waitTimeout.String())
	}
	haltAt := func(partition string) {
		n.kubectl("patch", "statefulset/kaas", "--patch", `{"spec": {"updateStrategy": {"rollingUpdate": {"partition": `+partition+`}}}}`)
	}
	t.Cleanup(func() { n.applyCRDs(chart) })
	upgrade(previousChart, previousImage, "--wait")
	n.apply(userManifest("ada", "type: scram-sha-512"))
	n.awaitReason("kafkauser/ada", "Applied")
	ada := n.credentialsOf("ada")
	haltAt("2")
	upgrade(chart, image, "--set", trustAll)

	t.Log("the new operator serves old brokers")
	n.apply(userManifest("bob", "type: scram-sha-512"))
	n.eventually("the new user has a Secret", func() bool { return len(n.credentialsOf("bob")) > 0 })
	n.awaitReason("kafkauser/bob", "Applied")
	n.eventually("the older Secret has lost its owner reference", func() bool { return n.get("secret/ada", "{.metadata.ownerReferences}") == "" })

	t.Log("the new backup Job says what to upgrade, and succeeds after the rollout")
	n.kubectl("create", "job", "halted", "--from", "cronjob/kaas-backup")
	n.eventually("the Job asks for the upgrade", func() bool {
		log, _ := n.tryKubectl("logs", "--selector", "job-name=halted", "--ignore-errors", "--tail=-1")
		return strings.Contains(log, "upgrade") && n.get("job/halted", "{.status.failed}") != ""
	})
	if running := n.get("pod/kaas-1", "{.spec.containers[0].image}"); running != previousImage {
		t.Fatalf("the rollout has not halted: kaas-1 runs %s", running)
	}
	haltAt("0")
	n.kubectl("rollout", "status", "statefulset/kaas", "--timeout", waitTimeout.String())
	n.awaitBackupAfter("")
	for user, l := range map[string]credentials{"ada": ada, "bob": n.credentialsOf("bob")} {
		if err := l.produce(user); err != nil {
			t.Errorf("%s: %v", user, err)
		}
	}
}
