package consumergroup

import (
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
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
		must.Succeed(t, checkRegex(regex))
		matches, err := pattern.WholeName(regex)
		must.Succeed(t, err)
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

// ACLs can change a principal's name, which includes the networks and groups that they name.
func TestRenamedPrincipalKeepsItsPartitions(t *testing.T) {
	as := func(u user, h consumer.Heartbeat) consumer.Heartbeat {
		h.Principal = u
		return h
	}
	start := func(t *testing.T, x, y user) *rig {
		t.Helper()
		r := newRig(t)
		r.expect(as(x, matching(".", join("x"))), "1")
		r.expect(as(y, matching(".", join("y"))), "1")
		r.resolve("x", x)
		r.resolve("y", y)
		return r
	}
	t.Run("until the new name is resolved", func(t *testing.T) {
		old, same, fewer := user{"app", "ab"}, user{"app east", "ab"}, user{"app west", "a"}
		r := start(t, old, old)
		r.expect(as(old, beat("x", 1)), "2 a0 a1 b0")
		r.expect(as(old, beat("y", 1)), "2 a2 a3 b1")
		for _, id := range []string{"x", "y"} {
			r.expect(as(same, beat(id, 2)), "2 unchanged")
			if due := r.resolve(id, same); due != (id == "x") {
				t.Fatalf("the resolution of %s was due: %v", id, due)
			}
			r.expect(as(same, beat(id, 2)), "2 unchanged")
		}
		r.expect(as(fewer, beat("y", 2)), "2 unchanged")
		r.resolve("y", fewer)
		r.expect(as(fewer, beat("y", 2)), "2 a2 a3")
	})
	t.Run("while a new coordinator's ACLs may be behind", func(t *testing.T) {
		east, west, behind := user{"app east", "a"}, user{"app west", "b"}, user{"app", ""}
		r := start(t, east, west)
		r.expect(as(east, beat("x", 1)), "3 a0 a1 a2 a3")
		r.expect(as(west, beat("y", 1)), "3 b0 b1")
		r.m = r.restored()
		r.wait(9 * time.Second)
		for _, id := range []string{"x", "y"} {
			r.expect(as(behind, beat(id, 3)), "3 unchanged")
			if r.resolve(id, behind) {
				t.Fatal("the new coordinator's ACLs were applied at once")
			}
		}
		r.wait(time.Second)
		r.expect(as(behind, beat("x", 3)), "3 unchanged")
		r.resolve("x", behind)
		r.expect(as(behind, beat("x", 3)), "3")
	})
	t.Run("but not for the next user of an instance id", func(t *testing.T) {
		r, first, next := newRig(t), user{"app", "a"}, user{"other", ""}
		h := matching(".", join("x"))
		h.InstanceID = new("i")
		r.expect(as(first, h), "1")
		r.resolve("x", first)
		r.expect(as(first, beat("x", 1)), "2 a0 a1 a2 a3")
		r.expect(as(next, h), "2")
	})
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
