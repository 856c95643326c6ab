package cluster

import (
	"fmt"
	"maps"
	"path/filepath"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestClassicGroupReadsInTheLeadersRacks(t *testing.T) {
	testtier.Nightly(t)
	racks, c, dir := []string{"a", "b", "c"}, &harness.Cluster{}, t.TempDir()
	for _, rack := range racks {
		c.Add(t, harness.Options{Dir: dir, Overrides: map[string]string{"broker.rack": rack, "kaas.replicas.same.rack": "true"}})
	}
	createReplicated(t, c, 12, "events")
	admin := kadm.NewClient(connect(t, c.Bootstrap()))
	for _, client := range []library{java, librdkafka} {
		t.Run(string(client), func(t *testing.T) {
			readers := startRackMembers(t, client, c.Bootstrap(), racks)
			harness.Eventually(t, waitTimeout, func() error {
				topics, err := admin.ListTopics(t.Context(), "events")
				if err != nil {
					return err
				}
				leaders := map[int32]string{}
				for number, p := range topics["events"].Partitions {
					if p.Leader > 0 {
						leaders[number] = racks[p.Leader-1]
					}
				}
				if read := readers(); len(read) != 12 || !maps.Equal(read, leaders) {
					return fmt.Errorf("the partitions are led in %v, and read in %v", leaders, read)
				}
				return nil
			})
		})
	}
}

// startRackMembers starts a group with a member in each rack. readers returns the rack to which each
// partition was last assigned.
func startRackMembers(t *testing.T, client library, bootstrap string, racks []string) (readers func() map[int32]string) {
	t.Helper()
	var mu sync.Mutex
	assigned := map[int32]string{}
	record := func(line string) {
		var rack string
		var partition int32
		if _, err := fmt.Sscanf(line, "assigned %s %d", &rack, &partition); err == nil {
			mu.Lock()
			defer mu.Unlock()
			assigned[partition] = rack
		}
	}
	var jvm *harness.Process
	if client == java {
		jvm = harness.Launch(t, harness.Java(t, harness.Java43, "Members", "topic=events"), record)
	}
	script := filepath.Join(harness.Root(t), "kaas-broker", "tests", "clients", "python", "confluent_member.py")
	for _, rack := range racks {
		settings := []string{"bootstrap.servers=" + bootstrap, "group.id=" + string(client), "group.protocol=classic", "client.rack=" + rack}
		if client == java {
			jvm.Say(t, append([]string{"start", rack}, settings...)...)
			continue
		}
		harness.Launch(t, harness.Command{
			Program: harness.Suite(t, "python/bin/python"), Arguments: append([]string{script, rack, "topic=events"}, settings...),
		}, record)
	}
	return func() map[int32]string {
		mu.Lock()
		defer mu.Unlock()
		return maps.Clone(assigned)
	}
}
