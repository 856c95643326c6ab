package live

import (
	"fmt"
	"strings"
)

// evictWithinBudget evicts one of three brokers as `kubectl drain` does. The disruption budget must
// protect the others until it is back.
func (n *namespace) evictWithinBudget(l *load) {
	n.t.Helper()
	allowed := func(count string) func() bool {
		return func() bool { return n.get("pdb/kaas", "{.status.disruptionsAllowed}") == count }
	}
	// The finalizer delays the pod's replacement for as long as the test needs.
	n.kubectl("patch", "pod/kaas-0", "--type=merge", "-p", `{"metadata": {"finalizers": ["kaas.rs/test"]}}`)
	n.eventually("kaas-0 is evicted", func() bool { return allowed("1")() && n.requestEviction("kaas-0", "") == nil })
	n.eventually("its broker has ended", func() bool { return n.get("pod/kaas-0", "{.status.phase}") != "Running" })
	l.goesOn()
	n.eventually("the budget refuses a second eviction", func() bool {
		err := n.requestEviction("kaas-1", "?dryRun=All")
		return err != nil && strings.Contains(err.Error(), "disruption budget")
	})
	n.kubectl("patch", "pod/kaas-0", "--type=merge", "-p", `{"metadata": {"finalizers": null}}`)
	n.eventually("the budget allows the next eviction", allowed("1"))
	l.goesOn()
}

func (n *namespace) requestEviction(pod, query string) error {
	eviction := fmt.Sprintf(`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %q}}`, pod)
	path := fmt.Sprintf("/api/v1/namespaces/%s/pods/%s/eviction%s", n.name, pod, query)
	_, err := n.run(eviction, "kubectl", "create", "--raw", path, "-f", "-")
	return err
}
