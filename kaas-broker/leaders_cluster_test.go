package broker_test

import (
	"fmt"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Who makes a topic may write to it at once, by way of any broker.
func TestNewTopicsHaveLeaders(t *testing.T) {
	withThreeBrokers(t, func(t *testing.T, f *fixture) {
		for _, at := range f.nodes {
			name := fmt.Sprint("made-by-", at.id())
			if err := at.CreateTopic(t.Context(), name, 6, nil); err != nil {
				t.Fatal(err)
			}
			for _, n := range f.nodes {
				topic, known := n.member().Assignment().Named(name)
				if !known {
					t.Fatalf("broker %d does not know %s", n.id(), name)
				}
				for i, p := range topic.Partitions {
					if p.Leader == assignment.NoBroker {
						t.Errorf("broker %d knows no leader of %s-%d", n.id(), name, i)
					}
				}
			}
		}
	})
}
