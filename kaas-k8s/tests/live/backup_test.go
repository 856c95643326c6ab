package live

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// onBulk declares a topic on the pool's volume.
func onBulk(name string) string {
	return fmt.Sprintf("---\n{apiVersion: kaas.rs/v1alpha1, kind: KafkaTopic, metadata: {name: %s}, spec: {storage: {volumes: [bulk]}}}\n", name)
}

// TestBackup follows the manual on CSI snapshots for a cluster that changes between the
// snapshots of its two volumes. The restored brokers run as another user. Brokers and operator export
// by OTLP meanwhile.
func TestBackup(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "copies volumes in place of a CSI driver")
	inParallelAtOnce(t)
	n := newNamespace(t, "kafka")
	t.Cleanup(func() { _, _ = n.tryKubectl("delete", "namespace", n.name, "--wait=false") })
	snapshots := n.newSnapshotter()
	endpoint, exported := n.startCollector()
	n.install(sharedStorage(), "storage.pool[0].name=bulk", "storage.pool[0].size=1Gi", "broker.podSecurityContext.runAsUser=61001",
		"observability.otlp.metrics.endpoint="+endpoint, "observability.otlp.metrics.exportInterval=1s",
		"authorization.type=simple", "authorization.superUsers[0]=User:ANONYMOUS", "listeners[0].name=plain", "listeners[0].port=9092",
		"listeners[1].name=passwords,listeners[1].port=9095,listeners[1].tls=true,listeners[1].authentication.type=scram-sha-512",
		"listeners[2].name=certs,listeners[2].port=9096,listeners[2].tls=true,listeners[2].authentication.type=tls")
	n.apply(onBulk("letters") + userManifest("shop", "type: scram-sha-512") + userManifest("billing", "type: tls"))
	id, secrets := n.ready("letters"), map[string]credentials{}
	n.write("letters", "a", "b")
	n.consumeNext("letters")
	for _, user := range []string{"shop", "billing"} {
		n.kubectl("wait", "--for=condition=Ready", "kafkauser/"+user, "--timeout", waitTimeout.String())
		secrets[user] = n.credentialsOf(user)
	}
	n.eventually("both programs export metrics", func() bool {
		return exported("kaas.kubernetes.requests") && exported("controller_runtime_reconcile_total")
	})

	dir, commands := openPage(t, csiBackup...)
	backUp, restore := commands[0], commands[1:]
	script := exec.CommandContext(t.Context(), "bash", "-c", backUp.text)
	script.Dir, script.Stderr = dir, t.Output()
	if err := script.Start(); err != nil {
		t.Fatal(err)
	}
	first, finish := snapshots.takeNext("kaas-0")
	if first != "kaas-data" {
		t.Errorf("the first snapshot is of %s, which lacks the cluster directory", first)
	}
	n.write("letters", "c")
	n.apply(onBulk("later"))
	n.write("later", "x")
	finish()
	_, finish = snapshots.takeNext("kaas-0")
	finish()
	if err := script.Wait(); err != nil {
		t.Fatal(err)
	}
	n.write("letters", "after the backup")

	n.kubectl("delete", "namespace", n.name, "--timeout", waitTimeout.String())
	values := filepath.Join(dir, "backup", "values.yaml")
	if err := os.WriteFile(values, []byte(strings.Replace(read(t, values), "61001", "61002", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range restore {
		t.Logf("$ %s", c.text)
		c.follow(t, dir)
		if strings.Contains(c.text, "volumes.yaml") {
			n.kubectl("label", "namespace", n.name, "pod-security.kubernetes.io/enforce=restricted", testLabel+"=true")
			snapshots.fillClaims()
		}
	}

	if next := n.consumeNext("letters"); next != "b" {
		t.Errorf("the group continues with %q", next)
	}
	n.write("letters", "d")
	n.expect("letters", "a", "b", "c", "d")
	n.expect("later", "x")
	if now := n.ready("letters"); now != id {
		t.Errorf("the topic had the id %s, and has %s", id, now)
	}
	for user, before := range secrets {
		n.kubectl("wait", "--for=condition=Ready", "kafkauser/"+user, "--timeout", waitTimeout.String())
		if err := before.produce(user); err != nil {
			t.Errorf("%s cannot write with its old credentials: %v", user, err)
		}
		now := n.credentialsOf(user)
		for _, key := range []string{"password", "user.key", "ca.crt", "ssl.truststore.crt"} {
			if !bytes.Equal(before[key], now[key]) {
				t.Errorf("%s has changed in the Secret of %s", key, user)
			}
		}
	}
	if uid := n.get("pod/kaas-0", "{.spec.securityContext.runAsUser}"); uid != "61002" {
		t.Errorf("the broker runs as %s", uid)
	}
	checkKeyModes(t, snapshots.folderOf("kaas-data"))
}

// openPage returns the commands of pages, and a folder to type them in.
func openPage(t *testing.T, pages ...string) (dir string, commands []command) {
	t.Helper()
	root, dir := filepath.Join(os.Getenv("KAAS_LIVE_CHART"), "..", "..", ".."), t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "deploy"), os.DirFS(filepath.Join(root, "deploy"))); err != nil {
		t.Fatal(err)
	}
	return dir, commandsOfPages(t, root, pages...)
}

func checkKeyModes(t *testing.T, volume string) {
	t.Helper()
	keys, err := filepath.Glob(filepath.Join(volume, "__cluster", "peer.*.key"))
	if err != nil || len(keys) == 0 {
		t.Fatalf("found the peer keys %q: %v", keys, err)
	}
	if info, err := os.Stat(keys[0]); err != nil || info.Mode() != fs.FileMode(0o640) {
		t.Errorf("%s is %v: %v", keys[0], info, err)
	}
}

// startCollector takes OTLP over HTTP at the node's address. exported reports whether a name has
// arrived: protobuf keeps strings as they are.
func (n *namespace) startCollector() (endpoint string, exported func(name string) bool) {
	n.t.Helper()
	node := n.get("nodes", `{.items[0].status.addresses[?(@.type=="InternalIP")].address}`)
	listener, err := new(net.ListenConfig).Listen(n.t.Context(), "tcp", net.JoinHostPort(node, "0"))
	if err != nil {
		n.t.Fatal(err)
	}
	var mutex sync.Mutex
	var received []byte
	server := &httptest.Server{Listener: listener, Config: &http.Server{ReadHeaderTimeout: waitTimeout}}
	server.Config.Handler = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mutex.Lock()
		defer mutex.Unlock()
		received = append(received, body...)
	})
	server.Start()
	n.t.Cleanup(server.Close)
	return server.URL + "/v1/metrics", func(name string) bool {
		mutex.Lock()
		defer mutex.Unlock()
		return bytes.Contains(received, []byte(name))
	}
}
