package live

import "testing"

// TestMirror moves a topic from one release to another with a KafkaMirror.
func TestMirror(t *testing.T) {
	inParallel(t)
	source, n := newNamespace(t, "mirror-source"), newNamespace(t, "mirror")
	source.install("operator.enabled=false", "networkPolicy.trustedNamespaces={"+n.name+"}")
	source.create("orders", 1)
	source.write("orders", "one")
	n.apply(`
apiVersion: kaas.rs/v1alpha1
kind: KafkaMirror
metadata: {name: old}
spec: {sourceSecret: old}`)
	n.awaitReason("kafkamirror/old", "Pending")

	networks := source.get("service/kaas-bootstrap", "{.spec.clusterIP}") + "," + source.get("pod/kaas-0", "{.status.podIP}")
	n.install("operator.enabled=false", "mirrors.secrets={old}", "mirrors.allowedNetworks={"+networks+"}")
	n.awaitReason("kafkamirror/old", "SecretUnavailable")
	n.kubectl("create", "secret", "generic", "old", "--from-literal=client.properties=bootstrap.servers="+source.bootstrap())
	n.ready("orders")
	n.awaitReason("kafkamirror/old", "Mirroring")

	n.kubectl("patch", "kafkatopic/orders", "--type=merge", "-p", `{"spec": {"config": {"retention.ms": 3600000}}}`)
	n.awaitEvent("Refused", "until it is promoted")
	source.write("orders", "two")
	n.kubectl("patch", "kafkamirror/old", "--type=merge", "-p", `{"spec": {"promote": {"topics": ["*"]}}}`)
	n.kubectl("wait", "kafkamirror/old", "--for=condition=Promoted", "--timeout", waitTimeout.String())
	n.ready("orders")

	n.kubectl("delete", "kafkamirror/old")
	n.awaitEvent("Deleted", "the mirror is paused")
	n.write("orders", "three")
	n.expect("orders", "one", "two", "three")
	n.nothingIsForbidden()
}
