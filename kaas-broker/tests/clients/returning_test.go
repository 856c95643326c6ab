package clients

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// returningGroups has the events of groups with one member, which has the group's name.
type returningGroups struct {
	mu       sync.Mutex
	assigned map[string]bool
	read     map[string][]string // PARTITION/OFFSET
}

func (g *returningGroups) hear(line string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch words := strings.Fields(line); words[0] {
	case "assigned":
		g.assigned[words[1]] = true
	case "record":
		g.read[words[1]] = append(g.read[words[1]], words[2]+"/"+words[3])
	case "failed":
		g.read[words[1]] = append(g.read[words[1]], line)
	}
}

// await waits until all groups have an assignment, and have read some records.
func (g *returningGroups) await(t *testing.T, groups []string, records ...string) {
	t.Helper()
	harness.Eventually(t, 2*time.Minute, func() error {
		g.mu.Lock()
		defer g.mu.Unlock()
		for _, group := range groups {
			if !g.assigned[group] || slices.ContainsFunc(records, func(r string) bool { return !slices.Contains(g.read[group], r) }) {
				return fmt.Errorf("%s has not read %q: assigned %v, read %v", group, records, g.assigned, g.read)
			}
		}
		return nil
	})
}

// The members have their clients' default heartbeat intervals, and are reading the empty namesake.
func TestGroupsFollowATopicThatReturns(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	t.Parallel()
	for name, line := range map[string]string{"undelete": "topics restore orders", "clone": "topics clone orders orders --snapshot nightly --groups"} {
		t.Run(name, func(t *testing.T) { followReturn(t, line) })
	}
}

func followReturn(t *testing.T, line string) {
	broker := harness.Start(t, harness.Options{Overrides: map[string]string{"kaas.topic.soft.delete.ms": "3600000"}})
	kaas := func(lines ...string) {
		t.Helper()
		for _, line := range lines {
			harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", broker.Bootstrap())}.Run(t)
		}
	}
	groups := []string{"java-classic", "java-consumer", "librdkafka-classic", "librdkafka-consumer"}
	kaas("topics create orders -p 2", "produce -t orders -p 0 finished unread", "produce -t orders -p 1 finished unread")
	for _, group := range groups {
		kaas("groups reset-offsets " + group + " -t orders --to 1")
	}
	kaas("snapshots create nightly", "topics delete orders", "topics create orders -p 1")
	g := &returningGroups{assigned: map[string]bool{}, read: map[string][]string{}}
	common := []string{"bootstrap.servers=" + broker.Bootstrap(), "topic=orders"}
	java := harness.Launch(t, harness.Java(t, java43, "Members", common...), g.hear)
	for _, group := range groups {
		client, protocol, _ := strings.Cut(group, "-")
		settings := []string{group, "group.id=" + group, "group.protocol=" + protocol}
		if client == "java" {
			java.Say(t, append([]string{"start"}, settings...)...)
			continue
		}
		command := python("confluent_member.py")(t)
		command.Arguments = slices.Concat(command.Arguments, settings, common)
		harness.Launch(t, command, g.hear)
	}
	g.await(t, groups)
	kaas(line)
	g.await(t, groups, "0/1", "1/1")
	kaas("produce -t orders -p 0 later")
	g.await(t, groups, "0/2")
	g.mu.Lock()
	defer g.mu.Unlock()
	for group, read := range g.read {
		if len(read) != 3 {
			t.Errorf("%s has read %q, want each unread record once", group, read)
		}
	}
}
