package damage

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
)

// restoreClusterID writes the line that the error names.
func (m *matrix) restoreClusterID(t *testing.T) {
	const name = "data/__cluster/cluster.json"
	damaged, _ := m.images[kill].damaged(emptied, name, nil)
	_, said := m.observe(t, damaged)
	line := regexp.MustCompile(`write the line (\S+) into`).FindStringSubmatch(said)
	if line == nil {
		t.Fatalf("no advice in %s", said)
	}
	id := regexp.MustCompile(`"clusterId":"[^"]+"`).Find(damaged["data/.kaas-volume.json"])
	damaged[name] = []byte(strings.Replace(line[1], `"clusterId":"ID"`, string(id), 1) + "\n")
	m.expectWhole(t, kill, damaged)
}

// acceptLostCoordinator does what the error advises. Records and ACLs stay.
func (m *matrix) acceptLostCoordinator(t *testing.T) {
	const name = "data/__cluster/__coordinator"
	damaged, _ := m.images[kill].damaged(emptied, name, nil)
	for number := range 16 {
		damaged[fmt.Sprint(name, "/", number)] = nil
	}
	synctest.Test(t, func(t *testing.T) { damaged = repairVolumes(t, damaged) })
	seen, said := m.observe(t, damaged)
	for name, want := range m.acknowledged {
		if (strings.Contains(name, "records of") || name == "ACLs") && seen[name] != want {
			t.Errorf("%s: got %v, want %v\nthe broker says:\n%.3000s", name, seen[name], want, said)
		}
	}
}
