package live

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// writer is a user with a password that may write to the topics with a prefix.
func writer(prefix, name string) string {
	return resource("KafkaUser", prefix+name, "", "{authentication: {type: scram-sha-512}, authorization: {type: simple, acls: ["+
		"{resource: {type: topic, name: "+prefix+", patternType: prefix}, operations: [Write]}]}}")
}

// upgradeWithTeams installs or upgrades the release with a chart, an image and teams.
func (n *namespace) upgradeWithTeams(chart, image string, teams ...string) {
	n.t.Helper()
	values := teamValues
	if chart == os.Getenv("KAAS_LIVE_CHART") {
		values += "networkPolicy: {trustedNamespaces: ['*']}\n"
	}
	if len(teams) > 0 {
		values += "teams: [{namespace: " + strings.Join(teams, "}, {namespace: ") + "}]\n"
	}
	if _, err := run("", "helm", "upgrade", "--install", "kaas", chart, "--namespace", n.name, "--wait", "--timeout", waitTimeout.String(),
		"--values", n.tempFile([]byte(values)), "--set-string", imageValues(image), "--set", smallRequests); err != nil {
		n.t.Fatal(err)
	}
}

// TestTeamsInRollbackAndOutage rolls a release with teams back to the previous version and forth
// again, and then freezes the API server. No record is deleted, and no access widens.
func TestTeamsInRollbackAndOutage(t *testing.T) {
	previousChart, previousImage := os.Getenv("KAAS_LIVE_PREVIOUS_CHART"), os.Getenv("KAAS_LIVE_PREVIOUS_IMAGE")
	server, err := strconv.Atoi(os.Getenv("KAAS_LIVE_APISERVER"))
	if previousChart == "" || err != nil || testtier.Soaking() {
		t.Skip("runs last in `make nightly JOB=kubernetes-upgrade`, because it freezes the API server")
	}
	n, owner, reader := newNamespace(t, "rollback"), newNamespace(t, "owner"), newNamespace(t, "reader")
	chart, image := os.Getenv("KAAS_LIVE_CHART"), os.Getenv("KAAS_LIVE_IMAGE")
	t.Cleanup(func() { n.applyCRDs(chart) })
	n.applyCRDs(previousChart)
	n.upgradeWithTeams(previousChart, previousImage)
	n.applyCRDs(chart)
	n.upgradeWithTeams(chart, image, owner.name, reader.name)
	owner.apply(resource("KafkaTopic", "owner.orders", "", "{readers: [reader]}") + writer("owner.", "app"))
	reader.apply(resource("KafkaUser", "reader.app", "",
		"{authorization: {type: simple, acls: [{resource: {type: topic, name: owner.orders}, operations: [Read]}]}}"))
	id := owner.ready("owner.orders")
	owner.awaitReason("kafkauser/owner.app", "Applied")
	n.write("owner.orders", "first")
	app := owner.credentialsOf("owner.app")
	works := func(when string) {
		t.Helper()
		n.eventually(when+", the teams have their access", func() bool {
			return slices.Equal(n.allowed(), []string{"User:owner.app WRITE owner.", "User:reader.app READ owner.orders"}) && app.tryProduce("owner.orders") == nil
		})
		n.expectRecord("owner.orders", "first")
	}
	works("at first")

	if _, err := run("", "helm", "rollback", "kaas", "--namespace", n.name, "--wait"); err != nil {
		t.Fatal(err)
	}
	if beside := n.ready("owner.orders"); beside != id {
		t.Errorf("the topic had the id %s, and has %s after the rollback", id, beside)
	}
	n.eventually("the teams' users are revoked", func() bool { return len(n.allowed()) == 0 && app.isRefused() })
	n.expectRecord("owner.orders", "first")

	n.upgradeWithTeams(chart, image, owner.name, reader.name)
	works("after the next upgrade")
	n.awaitReason("kafkatopic/owner.orders", "OwnedByTeam")
	n.kubectl("delete", "kafkatopic/owner.orders")

	if err := syscall.Kill(server, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	thaw := func() {
		_ = syscall.Kill(server, syscall.SIGCONT)
		_ = syscall.Kill(parentOf(server), syscall.SIGCONT)
	}
	t.Cleanup(thaw)
	time.Sleep(30 * time.Second) // tests/teams has the outages of minutes, in virtual time
	works("without the API server")
	n.create("owner.meanwhile", 1)
	thaw()
	owner.ready("owner.meanwhile")
	works("after the outage")
}

// TestManyTeams has the size that docs/reference/limits.md states.
func TestManyTeams(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "creates 200 namespaces")
	const count, flood = 200, 1000
	n := newNamespace(t, "many-teams")
	var teams []string
	var namespaces, users, floods strings.Builder
	inTeam := func(team, manifest string) string {
		return strings.Replace(manifest, "metadata: {", "metadata: {namespace: "+team+", ", 1)
	}
	for i := range count {
		team := fmt.Sprint("team-", i)
		teams = append(teams, team)
		fmt.Fprintf(&namespaces, "---\n{apiVersion: v1, kind: Namespace, metadata: {name: %s}}\n", team)
		users.WriteString(inTeam(team, writer(team+".", "app")))
	}
	for i := range flood {
		floods.WriteString(inTeam("team-0", writer("team-0.", strconv.Itoa(i))))
	}
	create := func(manifests string) error {
		_, err := run(manifests, "kubectl", "create", "-f", "-")
		return err
	}
	if err := create(namespaces.String()); err != nil {
		t.Fatal(err)
	}
	n.upgradeWithTeams(os.Getenv("KAAS_LIVE_CHART"), os.Getenv("KAAS_LIVE_IMAGE"), teams...)
	if err := create(users.String()); err != nil {
		t.Fatal(err)
	}
	for _, team := range teams {
		(&namespace{t: t, name: team}).awaitReason("kafkauser/"+team+".app", "Applied")
	}
	revoke := func(team string) time.Duration {
		(&namespace{t: t, name: team}).kubectl("delete", "kafkauser/"+team+".app", "--wait=false")
		began := time.Now()
		n.eventually("the user of "+team+" is revoked", func() bool { return !slices.Contains(n.allowed(), "User:"+team+".app WRITE "+team+".") })
		return time.Since(began).Round(100 * time.Millisecond)
	}
	quiet := revoke("team-1")
	flooded, flooding := make(chan error, 1), &namespace{t: t, name: "team-0"}
	go func() { flooded <- create(floods.String()) }()
	n.eventually("the flood has begun", func() bool { return flooding.get("kafkauser/team-0.100", "{.metadata.name}") != "" })
	t.Logf("a revocation took %s, and %s during the flood", quiet, revoke("team-2"))
	if err := <-flooded; err != nil {
		t.Fatal(err)
	}
	n.eventually("the flood has reached the team's limit", func() bool {
		return slices.Contains([]string{"Refused", "LimitExceeded"}, flooding.get("kafkauser/team-0.999", `{.status.conditions[?(@.type=="Ready")].reason}`))
	})
	if restarts := n.get("pods", "{.items[*].status.containerStatuses[*].restartCount}"); restarts != "0 0" {
		t.Errorf("with the default limits of memory, the pods have the restarts %s", restarts)
	}
}
