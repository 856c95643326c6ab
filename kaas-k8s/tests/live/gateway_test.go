package live

import (
	"encoding/json"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

const gatewayValues = `
storage: {accessMode: ReadWriteOnce}
broker: {replicaCount: 2, minReadySeconds: 0, config: {kaas.address.settle.ms: 0}}
listeners:
  - {name: inside, port: 9092}
  - name: passed
    port: 9093
    type: tlsroute
    tls: true
    configuration:
      parentRefs: [{name: public, sectionName: passed}]
      bootstrap: {host: kafka.passed.gateway.test}
      hostTemplate: broker-{nodeId}.passed.gateway.test
  - name: ended
    port: 9095
    type: tlsroute
    tls: false
    authentication: {type: scram-sha-512}
    configuration:
      parentRefs: [{name: public, sectionName: ended}]
      bootstrap: {host: kafka.ended.gateway.test}
      hostTemplate: broker-{nodeId}.ended.gateway.test
`

const gatewayManifest = `
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: traefik}
spec: {controllerName: traefik.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: public}
spec:
  gatewayClassName: traefik
  listeners:
    - {name: passed, port: 443, protocol: TLS, hostname: "*.passed.gateway.test", tls: {mode: Passthrough}}
    - {name: ended, port: 443, protocol: TLS, hostname: "*.ended.gateway.test", tls: {mode: Terminate, certificateRefs: [{name: gateway}]}}
`

// TestGateway sends records through Traefik, which passes TLS through for one listener and
// terminates it for another.
func TestGateway(t *testing.T) {
	testtier.Nightly(t)
	traefik := needAddon(t, "traefik")
	n := newNamespace(t, "gateway")
	n.installValues(gatewayValues)
	n.clusterSays("install the Gateway API")
	n.installCRD("KAAS_LIVE_GATEWAY_API", "config/crd/standard")
	n.clusterSays("Accepted is not reported yet")

	certificate, key := n.selfSign("*.ended.gateway.test")
	n.kubectl("create", "secret", "tls", "gateway", "--cert", certificate, "--key", key)
	n.apply(gatewayManifest + "---" + orders + userWithoutACLs("ada", "type: scram-sha-512"))
	n.startTraefik(traefik, "--providers.kubernetesgateway.namespaces="+n.name)
	n.clusterSays("all listeners are set up")
	n.ready("orders")
	n.roundTrips("passed")

	n.awaitReason("kafkauser/ada", "Applied")
	ada := n.credentialsOf("ada")
	var ended v1alpha1.ListenerStatus
	if err := json.Unmarshal([]byte(n.get("kkc/kaas", "{.status.listeners[2]}")), &ended); err != nil {
		t.Fatal(err)
	}
	if got := string(ada["security.protocol"]) + " " + string(ada["bootstrap.servers"]); got != "SASL_SSL "+ended.BootstrapServers {
		t.Errorf("the user's Secret says %s", got)
	}
	ended.Certificates = []string{read(t, certificate)}
	password := kgo.SASL(scram.Auth{User: "ada", Pass: string(ada["password"])}.AsSha512Mechanism())
	n.eventually("records pass through the Gateway that terminates TLS", func() bool { return roundTripThrough(t.Context(), ended, password) == nil })
	n.expectQuietPass()
}
