package cluster

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestGroupsReadInTheLeadersRacks(t *testing.T) {
	testtier.Nightly(t)
	racks, c, dir := []string{"a", "b", "c"}, &harness.Cluster{}, t.TempDir()
	for _, rack := range racks {
		c.Add(t, harness.Options{Dir: dir, Overrides: map[string]string{"broker.rack": rack, "kaas.replicas.same.rack": "true"}})
	}
	createReplicated(t, c, 12, "events")
	admin := kadm.NewClient(connect(t, c.Bootstrap()))
	for _, test := range []struct {
		client   library
		protocol string
	}{{franz, "consumer"}, {java, "consumer"}, {librdkafka, "consumer"}, {java, "classic"}, {librdkafka, "classic"}} {
		t.Run(string(test.client)+"/"+test.protocol, func(t *testing.T) {
			readers := startRackMembers(t, test.client, test.protocol, c.Bootstrap(), racks)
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
			if test.client == franz { // the first group, so the gauge counts no other
				metrics := ""
				for _, b := range c.Brokers {
					metrics += b.Metrics(t)
				}
				if !regexp.MustCompile(`kaas_consumer_rack_partitions\{.*local="true".*\} 12\n`).MatchString(metrics) {
					t.Error("no broker reports 12 local partitions")
				}
			}
		})
	}
}

// startRackMembers starts a group with a member in each rack. readers returns the rack to which each
// partition was last assigned.
func startRackMembers(t *testing.T, client library, protocol, bootstrap string, racks []string) (readers func() map[int32]string) {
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
		if client == franz {
			connect(t, bootstrap, kgo.ConsumerGroup(string(client)), kgo.ConsumeTopics("events"), kgo.ServerSideBalancer(), kgo.Rack(rack),
				kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, added map[string][]int32) {
					for _, partition := range added["events"] {
						record(fmt.Sprintf("assigned %s %d", rack, partition))
					}
				}))
			continue
		}
		settings := []string{"bootstrap.servers=" + bootstrap, "group.id=" + string(client) + "-" + protocol, "group.protocol=" + protocol, "client.rack=" + rack}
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
