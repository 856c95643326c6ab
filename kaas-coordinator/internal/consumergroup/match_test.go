package consumergroup

import (
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/pattern"
)

// user may describe the topics whose names are letters of allowed.
type user struct{ name, allowed string }

func (u user) Name() string                  { return u.name }
func (u user) MayDescribe(topic string) bool { return strings.Contains(u.allowed, topic) }
func (u user) ACLVersion() any               { return u.allowed }

func TestRegexMatchesWholeNames(t *testing.T) {
	for regex, want := range map[string]bool{
		"orders": true, "order": false, "rders": false, "order|orders": true, "o.*?": true, `\Qorders`: true, "(?i)ORDERS": true, "^orders$": true,
	} {
		must(t, checkRegex(regex))
		matches, err := pattern.WholeName(regex)
		must(t, err)
		if matches("orders") != want {
			t.Errorf("%s: want %v", regex, want)
		}
	}
}

func TestRegexIsFilteredForEachPrincipal(t *testing.T) {
	r := newRig(t)
	for _, u := range []user{{"x", "a"}, {"y", "b"}} {
		h := matching(".", join(u.name))
		h.Principal = u
		r.expect(h, "1")
	}
	r.resolve("x", user{"x", "a"})
	r.resolve("y", user{"y", "b"})
	for u, want := range map[user]string{{"x", "a"}: "3 a0 a1 a2 a3", {"y", "b"}: "3 b0 b1"} {
		h := beat(u.name, 1)
		h.Principal = u
		r.expect(h, want)
	}
}

func TestRestoredMatchOutlastsACLsThatAreBehind(t *testing.T) {
	r := newRig(t)
	r.expect(matching(".", join("x")), "1")
	r.resolve("x", user{allowed: "ab"})
	r.m = r.restored()
	r.env.Now = r.env.Now.Add(9 * time.Second)
	if r.resolve("x", user{allowed: "a"}) || !r.m.Subscribes("b") {
		t.Fatal("the new coordinator's ACLs were applied at once")
	}
	r.env.Now = r.env.Now.Add(time.Second)
	if !r.resolve("x", user{allowed: "a"}) || r.m.Subscribes("b") {
		t.Fatal("the new coordinator's ACLs were not applied")
	}
}

func TestRegexIsResolvedOnlyAfterAChange(t *testing.T) {
	r := newRig(t)
	r.expect(matching(".", join("x")), "1")
	for _, step := range []struct {
		name    string
		change  func()
		wait    time.Duration
		allowed string
		due     bool
		epoch   int32
	}{
		{"first", func() {}, 0, "ac", true, 2},
		{"nothing changed", func() {}, time.Minute, "ac", false, 2},
		{"new topic", func() { r.setTopics(r.topics.with("c", 1, 1)) }, 0, "ac", true, 3},
		{"new ACLs, too soon", func() {}, 0, "abc", false, 3},
		{"new ACLs", func() {}, time.Second, "abc", true, 4},
		{"refresh interval", func() {}, time.Hour, "abc", true, 4},
	} {
		step.change()
		r.env.Now = r.env.Now.Add(step.wait)
		if due := r.resolve("x", user{allowed: step.allowed}); due != step.due || r.m.Epoch() != step.epoch {
			t.Fatalf("%s: resolved %v, epoch %d", step.name, due, r.m.Epoch())
		}
	}
}
