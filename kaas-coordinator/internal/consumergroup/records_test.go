package consumergroup

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// storedGroup is a stored format: every later release must read it.
const storedGroup = `consumer_assignment|x|{"version":1,"state":"unrevoked","epoch":2,"previous_epoch":2,"assigned":{"62010000-0000-0000-0000-000000000000":[[0,2]]},"revoking":{"62010000-0000-0000-0000-000000000000":[[1,2]]}}
consumer_assignment|y|{"version":1,"state":"unreleased","epoch":3,"previous_epoch":2}
consumer_group||{"version":1,"epoch":3,"assignment_epoch":3}
consumer_member|x|{"version":1,"instance_id":"i","client_id":"","client_host":"","rebalance_timeout_ms":30000,"topics":["b"],"assignor":"range"}
consumer_member|y|{"version":1,"client_id":"","client_host":"","rebalance_timeout_ms":30000,"regex":"b","assignor":"range"}
consumer_regex|"" b|{"version":1,"topics":["b"]}
consumer_target|x|{"version":1,"partitions":{"62010000-0000-0000-0000-000000000000":[0]}}
consumer_target|y|{"version":1,"partitions":{"62010000-0000-0000-0000-000000000000":[1]}}
consumer_topic|b|{"version":1,"topic_id":"62010000-0000-0000-0000-000000000000","partitions":2}`

func TestStoredFormat(t *testing.T) {
	r := newRig(t)
	r.expect(static("i", join("x", "b")), "2 b0 b1")
	r.expect(matching("b", join("y")), "2")
	r.resolve("y", nil)
	r.expect(beat("y", 2), "3 unchanged")
	r.expect(beat("x", 2), "2 b0")
	var lines []string
	for key, value := range r.log {
		lines = append(lines, fmt.Sprintf("%s|%s|%s", key.Kind, key.Name, value))
	}
	slices.Sort(lines)
	if got := strings.Join(lines, "\n"); got != storedGroup {
		t.Errorf("stored:\n%s", got)
	}
	r.append(r.m.Tombstones())
	if len(r.log) > 0 {
		t.Errorf("left after the tombstones: %v", r.log)
	}
}

func replayLines(text string) (*Stored, error) {
	var stored Stored
	for line := range strings.Lines(text) {
		fields := append(strings.SplitN(line, "|", 3), "", "")
		for kind := slot.KindConsumerGroup; kind.IsConsumer(); kind++ {
			if kind.String() != fields[0] {
				continue
			}
			if err := stored.Apply(slot.Record{Key: slot.Key{Kind: kind, Name: fields[1]}, Value: []byte(fields[2])}); err != nil {
				return nil, err
			}
		}
	}
	return &stored, stored.Check()
}

func TestBadRecordsAreRefused(t *testing.T) {
	for _, edit := range [][2]string{
		{`"version":1,"topics"`, `"version":2,"topics"`},
		{"consumer_group|", "lost|"},
		{"consumer_member|y", "lost|y"},
		{"consumer_assignment|y", "lost|y"},
		{"unreleased", "later"},
	} {
		if _, err := replayLines(strings.Replace(storedGroup, edit[0], edit[1], 1)); err == nil {
			t.Errorf("%s as %s was accepted", edit[0], edit[1])
		}
	}
}

// What a replay accepts can be described and removed.
func FuzzRestore(f *testing.F) {
	f.Add(storedGroup)
	f.Fuzz(func(t *testing.T, text string) {
		stored, err := replayLines(text)
		if err != nil {
			return
		}
		r := newRig(t)
		m := Restore("g", r.config, stored, r.env)
		if got := len(m.Describe(r.topics).Members); got != m.Size() || len(m.Tombstones()) <= 2*got {
			t.Fatalf("%d of %d members, %d tombstones", got, m.Size(), len(m.Tombstones()))
		}
	})
}
