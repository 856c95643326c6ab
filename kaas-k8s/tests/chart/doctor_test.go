package chart

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/command"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/identity"
)

// ofThisMachine are the checks that brokers in one process, on loopback and in temporary folders, cannot
// be sure to pass. The test checks the chart's part of them in the manifests.
const ofThisMachine = "file-system,space,cluster-volume,brokers,cpu-limit,open-files,addresses,metrics"

// TestProductionValuesPassTheDoctor starts brokers with the rendered arguments and variables, and runs
// the command of `helm test` as its user. The other commands run as under `kubectl exec`, without
// flags.
func TestProductionValuesPassTheDoctor(t *testing.T) {
	nightlyWithHelm3(t)
	output, message, ok := runHelm(t, "template", "kaas", chartDir, "--namespace", "kafka", "--api-versions", "monitoring.coreos.com/v1",
		"--values", chartDir+"/values-production.yaml", "--set", "storage.className=nfs-csi,backup.existingSecret=restic")
	if !ok {
		t.Fatal(message)
	}
	var set appsv1.StatefulSet
	var test corev1.Pod
	var client corev1.ConfigMap
	found := parse(t, output)
	found.read(t, "StatefulSet/kaas", &set)
	found.read(t, "Pod/kaas-test", &test)
	found.read(t, "ConfigMap/kaas-client", &client)
	container := set.Spec.Template.Spec.Containers[0]
	if *set.Spec.Replicas < 2 || set.Spec.Template.Spec.Affinity.PodAntiAffinity == nil || !container.Resources.Limits.Cpu().IsZero() ||
		found["PersistentVolumeClaim/kaas-cluster"] == "" || found["PodMonitor/kaas"] == "" {
		t.Error("the manifests would fail one of the checks " + ofThisMachine)
	}

	dir := t.TempDir()
	writeCertificate(t, dir)
	address := startPods(t, container, *set.Spec.Replicas, dir)
	trust := "ssl.truststore.type=PEM\nssl.truststore.location=" + dir + "/tls.crt\n"
	err := errors.Join(
		os.WriteFile(dir+"/apps.properties", []byte(strings.ReplaceAll(client.Data["apps.properties"], "/tls/apps/ca.crt", dir+"/tls.crt")), 0o600),
		os.WriteFile(dir+"/client.properties", []byte("security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n"+trust+
			`sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="test" password="for-this-test";`), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	pod := execEnvironment(t, container, dir, address)
	doctor := append(slices.Clone(test.Spec.Containers[0].Args), "--accept", ofThisMachine)
	doctor[slices.Index(doctor, "--bootstrap-server")+1] = address
	doctor[slices.Index(doctor, "--command-config")+1] = dir + "/client.properties"

	awaitKaas(t, pod, 0, "", "users", "add", "test", "--password-file", "-", "--allow", "describe-configs cluster")
	awaitKaas(t, pod, 0, "", "topics", "create", "orders", "--if-not-exists")
	awaitKaas(t, pod, 0, "", "produce", "--topic", "orders", "hello")
	awaitKaas(t, nil, 1, "1 failed, 0 not checked", doctor...)
	awaitKaas(t, pod, 0, "", "snapshots", "create", "first")
	awaitKaas(t, pod, 0, "", "snapshots", "delete", "first", "--backed-up")
	awaitKaas(t, nil, 0, "0 failed, 0 not checked", doctor...)

	awaitKaas(t, pod, 1, "both claims are on one file system", "doctor")
	awaitKaas(t, pod, 1, "cannot ask the Kafka", "topics", "-b", address, "--command-config", dir+"/apps.properties")
	for _, advice := range []string{
		"status", "brokers", "volumes", "groups", "acls list", "users list", "mirror list", "format-level", "free-space", "snapshots list --sizes",
		"transactions list --open", "consume --topic orders --until-end", "clients close --user test", "repair-partition --dry-run -- orders 0",
		"quotas set --default user producer_byte_rate=50MB", "config set -t orders retention.ms=1d", "topics delete orders", "topics restore orders",
	} {
		awaitKaas(t, pod, 0, "", strings.Fields(advice)...)
	}
	for _, needsJob := range []string{"repair-volumes", "rotate-keys"} {
		awaitKaas(t, pod, 2, "a Job of the chart", needsJob)
	}
}

// execEnvironment is the environment of `kubectl exec`, with this test's paths and address.
func execEnvironment(t *testing.T, container corev1.Container, dir, address string) (environ []string) {
	t.Helper()
	here := strings.NewReplacer("/data", dir+"/data", "/cluster", dir+"/cluster", "/client", dir,
		"$(POD_NAME).kaas-brokers.kafka.svc.cluster.local:9093", address)
	for _, variable := range container.Env {
		environ = append(environ, variable.Name+"="+here.Replace(variable.Value))
	}
	if !strings.Contains(strings.Join(environ, "\n"), "--bootstrap-server "+address) {
		t.Fatalf("no variable leads commands to the pod's broker: %q", environ)
	}
	return environ
}

// startPods returns the address of a broker. Only paths and addresses differ from the pods'.
func startPods(t *testing.T, container corev1.Container, count int32, dir string) (address string) {
	t.Helper()
	here := strings.NewReplacer("=/data", "="+dir+"/data", "=/cluster", "="+dir+"/cluster", "=/tls/apps", "="+dir,
		"$(POD_NAME).kaas-brokers.kafka.svc.cluster.local:9093", "127.0.0.1:0", "=[$(PEER_POD_IP)]:9094", "=127.0.0.1:0", "=:8080", "=off")
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for ordinal := range count {
		in := config.Input{Environ: []string{fmt.Sprint("POD_NAME=kaas-", ordinal), "POD_NAMESPACE=kafka"}}
		for _, variable := range container.Env {
			if variable.ValueFrom == nil {
				in.Environ = append(in.Environ, here.Replace(variable.Name+"="+variable.Value))
			}
		}
		for _, argument := range container.Args {
			in.Args = append(in.Args, here.Replace(argument))
		}
		var err error
		if _, in.Environ, err = identity.Read(in.Environ); err != nil {
			t.Fatal(err)
		}
		c, err := config.Load(in)
		if err != nil {
			t.Fatal(err)
		}
		b, err := broker.Open(t.Context(), broker.Options{
			Config: c,
			Listen: func(ctx context.Context, _ string) (net.Listener, error) {
				return new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
			},
			MayCreateCluster: func(context.Context) error { return nil }, // as in the first pod of a StatefulSet
		})
		if err != nil {
			t.Fatal(err)
		}
		running.Go(func() { _ = b.Run(t.Context()) })
		address = b.Addr("APPS").String()
	}
	return address
}

// writeCertificate writes that of package httptest, which is for 127.0.0.1.
func writeCertificate(t *testing.T, dir string) {
	t.Helper()
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	err = errors.Join(err,
		os.WriteFile(filepath.Join(dir, "tls.key"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), 0o600),
		os.WriteFile(filepath.Join(dir, "tls.crt"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	if err != nil {
		t.Fatal(err)
	}
}

// awaitKaas repeats a command until it has an exit code and prints a text.
func awaitKaas(t *testing.T, environ []string, code int, text string, args ...string) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(200 * time.Millisecond) {
		var output strings.Builder
		got := command.Main(args, environ, strings.NewReader("for-this-test"), &output, &output, nil)
		if got == code && strings.Contains(output.String(), text) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("kaas %q: want exit code %d and %q, got %d and\n%s", args, code, text, got, &output)
		}
	}
}
