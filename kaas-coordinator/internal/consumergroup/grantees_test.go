package consumergroup

import (
	"slices"
	"testing"
	"time"
)

func TestGranteesOfADeletedTopicGoByTheSubscription(t *testing.T) {
	r := newRig(t)
	r.expect(join("named", "a"), "2 a0 a1 a2 a3")
	r.expect(matching("[bc]", join("matched")), "2")
	r.resolve("matched", nil)
	r.expect(beat("matched", 2), "3 b0 b1")
	expect := func(when string, want map[string][]string) {
		t.Helper()
		for topic, ids := range want {
			if got := r.m.Grantees(r.topics, topic); !slices.Equal(got, ids) {
				t.Errorf("%s, the holders of %s are %q, want %q", when, topic, got, ids)
			}
		}
	}
	expect("before the deletion", map[string][]string{"a": {"named"}, "b": {"matched"}, "c": nil, "d": nil})

	r.setTopics(r.topics.with("a", 1, 0).with("b", 1, 0))
	r.wait(time.Second)
	if !r.resolve("matched", nil) {
		t.Fatal("the regular expression still lists the deleted topic")
	}
	expect("after the deletion", map[string][]string{"a": {"named"}, "b": {"matched"}, "c": {"matched"}, "d": nil})
}
