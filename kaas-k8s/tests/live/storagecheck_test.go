package live

// helmTest includes the storage check if there are several brokers.
func (n *namespace) helmTest() {
	n.t.Helper()
	if _, err := run("", "helm", "test", "kaas", "--namespace", n.name, "--timeout", waitTimeout.String()); err != nil {
		report, _ := n.tryKubectl("logs", "-l", "job-name=kaas-test", "--all-containers", "--prefix", "--tail=-1")
		n.t.Fatalf("%v\n%s", err, report)
	}
}

// storageWasCheckedFirst follows a `helm test` of two claims.
func (n *namespace) storageWasCheckedFirst() {
	n.t.Helper()
	if volumes := n.get("job/kaas-test", "{.spec.template.spec.containers[*].name}"); volumes != "data cluster" {
		n.t.Errorf("the storage check covers the volumes %q", volumes)
	}
	checked, next := n.get("job/kaas-test", "{.status.completionTime}"), n.get("pod/kaas-test", "{.metadata.creationTimestamp}")
	if checked == "" || checked > next {
		n.t.Errorf("the storage check has passed at %q, and the doctor has started at %q", checked, next)
	}
}
