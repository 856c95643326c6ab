package topics

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Otherwise kaas would write the setting into the resource, or with GitWins try to undo it forever.
func TestAnInheritedSettingIsNoChangeByAClient(t *testing.T) {
	for gitWins, onChange := range map[bool]verb{false: follow, true: declare} {
		for retention, want := range map[string]verb{"2592000000": show, "1000": onChange} {
			s := &situation{topic: topicName, resources: list(resourceOf("a")), live: configured(rowOf(liveID, assignment.Live, "a"), retention), gitWins: gitWins}
			s.live.Guard, s.live.Inherited = s.guardOf(s.resources), map[string]string{"retention.ms": "2592000000"}
			if got := plan(s).do; got != want {
				t.Errorf("with GitWins %t and retention.ms=%s: %s, want %s", gitWins, retention, got, want)
			}
		}
	}
}
