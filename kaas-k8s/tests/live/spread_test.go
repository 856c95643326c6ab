package live

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// TestSpread shows where the scheduler puts three brokers. Its nodes have no kubelet, and those of
// the first zone are much larger, so they would get every pod that nothing keeps away.
func TestSpread(t *testing.T) {
	testtier.Nightly(t)
	needRig(t, "adds nodes")
	const zoneOnly = "[{topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: %s}]"
	for name, test := range map[string]struct {
		zones       bool
		constraints string
	}{
		"no-zones":         {false, "[]"},
		"zones":            {true, "[]"},
		"no-selector":      {true, fmt.Sprintf(zoneOnly, "DoNotSchedule")},
		"own-and-no-zones": {false, fmt.Sprintf(zoneOnly, "ScheduleAnyway")},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNamespace(t, "spread-"+name)
			t.Cleanup(func() { _, _ = n.tryKubectl("delete", "nodes", "--selector", "pool="+n.name) })
			nodes, zoneOf := "", map[string]string{}
			for i, cpus := range []int{1000, 900, 800, 1, 1} {
				node, labels := fmt.Sprint(n.name, "-", i), ""
				if zoneOf[node] = node; test.zones {
					zoneOf[node] = fmt.Sprint("zone-", max(i, 2))
					labels = ", topology.kubernetes.io/zone: " + zoneOf[node]
				} else if i > 0 {
					cpus = 1
				}
				nodes += fmt.Sprintf("---\n{apiVersion: v1, kind: Node, metadata: {name: %[1]s, labels: {pool: %s, kubernetes.io/hostname: %[1]s%[3]s}}, "+
					"status: {allocatable: {cpu: %d, memory: %[5]dMi, pods: 10}}}\n", node, n.name, labels, cpus, cpus*256)
			}
			n.apply(nodes)
			n.installValues(fmt.Sprintf("operator: {enabled: false}\nstorage: {className: kaas-rig}\n"+
				"broker: {replicaCount: 3, nodeSelector: {pool: %s}, tolerations: [{operator: Exists}], topologySpreadConstraints: %s}",
				n.name, test.constraints))
			var places []string
			n.eventually("three brokers have a node", func() bool {
				places = strings.Fields(n.get("pods", "{.items[*].spec.nodeName}"))
				return len(places) == 3
			})
			for i, node := range places {
				places[i] = zoneOf[node]
			}
			if slices.Sort(places); len(slices.Compact(slices.Clone(places))) != 3 {
				t.Errorf("the brokers are in %v", places)
			}
		})
	}
}
