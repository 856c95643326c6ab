package live

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"sigs.k8s.io/yaml"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestExamples runs deploy/examples on one release: Connect writes a record, and the Job pushes it
// to a second release, which stands in for Kafka.
func TestExamples(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "mounts this machine's Java into a pod, and uses the chart's default image")
	if os.Getenv("KAFKA_HOME") == "" {
		t.Skip("KAFKA_HOME is not set: `make test SUITE=kubernetes` installs Apache Kafka")
	}
	inParallel(t)
	examples := filepath.Join(checkout(t), "deploy", "examples")
	kafka, n := newNamespace(t, "examples-kafka"), newNamespace(t, "examples")
	kafka.install("operator.enabled=false")
	n.install("authorization.type=simple", "listeners[0].name=apps", "listeners[0].port=9093", "listeners[0].tls=true",
		"listeners[0].authentication.type=scram-sha-512")

	user, connect, _ := strings.Cut(read(t, filepath.Join(examples, "kafka-connect.yaml")), "\n---\n")
	n.apply(user)
	n.kubectl("wait", "--for=condition=Ready", "kafkauser.kaas.rs/connect", "--timeout", waitTimeout.String())
	n.kubectl("label", "namespace", n.name, "--overwrite", "pod-security.kubernetes.io/enforce=privileged")
	n.apply(n.connectDeployment(connect))
	t.Cleanup(func() { _, _ = n.tryKubectl("delete", "deployment/connect", "--ignore-not-found", "--wait=false") })
	n.kubectl("rollout", "status", "deployment/connect", "--timeout", (2 * waitTimeout).String())
	n.putConnector(`{"connector.class": "FileStreamSource", "file": "/worker/in.txt", "topic": "lines"}`)
	n.eventually("the connector has written its line", func() bool {
		offsets, _ := n.run("", "curl", "-fsS", n.connectURL()+"/offsets")
		return strings.Contains(offsets, `"position":6`)
	})
	n.kubectl("delete", "deployment/connect", "--cascade=foreground")

	n.kubectl("label", "namespace", n.name, "--overwrite", "pod-security.kubernetes.io/enforce=restricted")
	n.kubectl("create", "secret", "generic", "kafka", "--from-literal=client.properties=bootstrap.servers="+kafka.bootstrap())
	n.kubectl("apply", "-f", filepath.Join(examples, "mirror-push.yaml"))
	n.kubectl("wait", "--for=condition=Complete", "job/mirror-push", "--timeout", waitTimeout.String())
	t.Log(n.kubectl("logs", "job/mirror-push"))

	// The line was written in a transaction, so a marker follows it, and expect would wait for that.
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	client := kafka.client(kgo.ConsumeTopics("lines"))
	defer client.Close()
	if records := client.PollFetches(ctx).Records(); len(records) != 1 || string(records[0].Value) != "hello" {
		t.Fatalf("the target has %d records, want only hello", len(records))
	}
	if end := kafka.ends(ctx, client, "lines")[0]; end != 2 {
		t.Errorf("the target ends at offset %d, want 2", end)
	}
}

// kafkaConnect has the fields of Strimzi's resource that the example sets.
type kafkaConnect struct {
	APIVersion, Kind string
	Metadata         struct{ Name string }
	Spec             struct {
		Replicas                                                   int
		BootstrapServers, GroupID                                  string
		ConfigStorageTopic, OffsetStorageTopic, StatusStorageTopic string
		TLS                                                        struct {
			TrustedCertificates []struct{ SecretName, Certificate string }
		}
		Authentication struct {
			Type, Username string
			PasswordSecret struct{ SecretName, Password string }
		}
		Config map[string]string
	}
}

// connectDeployment stands in for Strimzi's operator. The rig has no image with Java, so the pod
// mounts the machine's.
func (n *namespace) connectDeployment(manifest string) string {
	var resource kafkaConnect
	if err := yaml.UnmarshalStrict([]byte(manifest), &resource); err != nil {
		n.t.Fatal(err)
	}
	spec := resource.Spec
	ca, password := spec.TLS.TrustedCertificates[0], spec.Authentication.PasswordSecret
	settings := []string{
		"bootstrap.servers=" + spec.BootstrapServers, "group.id=" + spec.GroupID, "config.storage.topic=" + spec.ConfigStorageTopic,
		"offset.storage.topic=" + spec.OffsetStorageTopic, "status.storage.topic=" + spec.StatusStorageTopic,
		"key.converter=org.apache.kafka.connect.storage.StringConverter", "value.converter=org.apache.kafka.connect.storage.StringConverter",
		"plugin.discovery=service_load", "config.providers=dir", "config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider",
	}
	for key, value := range spec.Config {
		settings = append(settings, key+"="+value)
	}
	for _, client := range []string{"", "producer.", "consumer.", "admin."} {
		settings = append(settings, client+"security.protocol=SASL_SSL", client+"sasl.mechanism="+strings.ToUpper(spec.Authentication.Type),
			client+"ssl.truststore.type=PEM", client+"ssl.truststore.location=/ca/"+ca.Certificate,
			fmt.Sprintf(`%ssasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password="${dir:/user:%s}";`,
				client, spec.Authentication.Username, password.Password))
	}
	n.kubectl("create", "configmap", "worker", "--from-literal=in.txt=hello\n", "--from-literal=worker.properties="+strings.Join(settings, "\n"))
	java, err := exec.LookPath("java")
	if err == nil {
		java, err = filepath.EvalSymlinks(java)
	}
	if err != nil {
		n.t.Skip(err)
	}
	javaSettings, _ := filepath.Glob("/etc/java-*")
	var mounts, volumes string
	for i, path := range append(javaSettings, "/usr", "/lib", "/lib64", filepath.Dir(filepath.Dir(java)), os.Getenv("KAFKA_HOME")) {
		mounts += fmt.Sprintf(", {name: host%d, mountPath: %q, readOnly: true}", i, path)
		volumes += fmt.Sprintf(", {name: host%d, hostPath: {path: %q}}", i, path)
	}
	return fmt.Sprintf(`
apiVersion: apps/v1
kind: Deployment
metadata: {name: connect}
spec:
  replicas: %d
  selector: {matchLabels: {app: connect}}
  template:
    metadata: {labels: {app: connect}}
    spec:
      terminationGracePeriodSeconds: 60
      containers:
        - name: connect
          image: %q
          command: [%q, -Xmx256m, -XX:TieredStopAtLevel=1, -XX:+UseSerialGC, -cp, %q, org.apache.kafka.connect.cli.ConnectDistributed, /worker/worker.properties]
          readinessProbe: {httpGet: {path: /connectors, port: 8083}, periodSeconds: 2, timeoutSeconds: 10}
          volumeMounts: [{name: ca, mountPath: /ca}, {name: user, mountPath: /user}, {name: worker, mountPath: /worker}%s]
      volumes: [{name: ca, secret: {secretName: %s}}, {name: user, secret: {secretName: %s}}, {name: worker, configMap: {name: worker}}%s]`,
		spec.Replicas, os.Getenv("KAAS_LIVE_IMAGE"), java, os.Getenv("KAFKA_HOME")+"/libs/*", mounts, ca.SecretName, password.SecretName, volumes)
}

func (n *namespace) connectURL() string {
	return "http://" + n.kubectl("get", "pods", "--selector", "app=connect", "-o", "jsonpath={.items[0].status.podIP}") + ":8083/connectors/source"
}

func (n *namespace) putConnector(config string) {
	n.eventually("the worker has taken the connector", func() bool {
		_, err := n.run("", "curl", "-fsS", "-X", http.MethodPut, "--json", config, n.connectURL()+"/config")
		return err == nil
	})
}
