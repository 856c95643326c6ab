package consumergroup

import (
	"bytes"
	"encoding/binary"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
)

// subscription is version 1 of the embedded protocol.
func subscription(topics []string, owned []consumer.TopicPartitions) []group.Protocol {
	b := binary.BigEndian.AppendUint32([]byte{0, 1}, uint32(len(topics)))
	for _, name := range topics {
		b = append(append(b, 0, byte(len(name))), name...)
	}
	partitions := encodeAssignment(nil, owned)
	return []group.Protocol{{Name: "sticky", Metadata: append(append(b, 255, 255, 255, 255), partitions[2:len(partitions)-4]...)}}
}

// rejoin is a JoinGroup and SyncGroup of a classic member.
func (r *rig) rejoin(id string, topics []string, owned []consumer.TopicPartitions) (generation int32, _ []consumer.TopicPartitions, _ error) {
	joined, err := r.m.Join(r.env, group.JoinRequest{
		MemberID: id, ProtocolType: ProtocolType, Protocols: subscription(topics, owned),
		SessionTimeout: 45 * time.Second, RebalanceTimeout: 30 * time.Second,
	})
	if err := r.finish(err); err != nil {
		return 0, nil, err
	}
	synced, err := r.m.Sync(r.env, group.SyncRequest{Identity: group.Identity{MemberID: id, Generation: joined.Generation}})
	must.Succeed(r.t, err)
	assigned, _, valid := parseAssignment(synced.Assignment)
	if !valid {
		r.t.Fatalf("assignment %x", synced.Assignment)
	}
	return joined.Generation, r.m.withIDs(r.topics, assigned), nil
}

func (r *rig) expectRejoin(id, owned string, generation int32, want string) {
	r.t.Helper()
	got, assigned, err := r.rejoin(id, []string{"a"}, parse(owned))
	if err != nil || got != generation || format(assigned) != want {
		r.t.Fatalf("%s got %d %q, %v, want %d %q", id, got, format(assigned), err, generation, want)
	}
	r.checkLog()
}

func (r *rig) mustRejoin(id string, generation int32) (bool, error) {
	rejoin, err := r.m.ClassicHeartbeat(r.env, group.Identity{MemberID: id, Generation: generation})
	return rejoin, r.finish(err)
}

// classicGroup is generation 7 with one member, c.
func classicGroup(assigned, owned string) group.Snapshot {
	return group.Snapshot{ProtocolType: ProtocolType, Generation: 7, Protocol: "sticky", Members: []group.MemberSnapshot{{
		MemberID: "c", SessionTimeout: 45_000, RebalanceTimeout: 30_000,
		Protocols: subscription([]string{"a"}, parse(owned)), Assignment: encodeAssignment(nil, parse(assigned)),
	}}}
}

func upgraded(t *testing.T, s group.Snapshot) *rig {
	r := newRig(t)
	var err error
	r.m, err = Upgrade("g", r.config, s, group.Stable, r.env)
	must.Succeed(t, err)
	r.expect(join("x", "a"), "8")
	return r
}

func TestUpgradeAndDowngrade(t *testing.T) {
	r := upgraded(t, classicGroup("a0 a1 a2 a3", ""))
	if rejoin, err := r.mustRejoin("c", 7); !rejoin || err != nil {
		t.Fatal(rejoin, err)
	}
	r.expectRejoin("c", "a0 a1 a2 a3", 7, "a0 a1")
	r.expect(beat("x", 8), "8 unchanged")
	r.expectRejoin("c", "a0 a1", 8, "a0 a1")
	r.expect(beat("x", 8), "8 a2 a3")

	r.m.config.DisableDowngrade = false
	must.Succeed(t, r.m.Leave(r.env, []group.LeaveRequest{{MemberID: "x"}})[0])
	s := r.m.Downgrade(r.env)
	if !r.m.WantsDowngrade() || s.Generation != 8 || len(s.Members) != 2 || s.Members[1].MemberID != Departed {
		t.Fatalf("%+v", s)
	}
	if assigned, _, _ := parseAssignment(s.Members[0].Assignment); format(r.m.withIDs(r.topics, assigned)) != "a0 a1" {
		t.Errorf("c keeps %v", assigned)
	}
}

// The leader has taken a2 and a3 from c, which consumes them until it joins again.
func TestUpgradeDuringACooperativeRebalance(t *testing.T) {
	r := upgraded(t, classicGroup("a0 a1", "a0 a1 a2 a3"))
	r.expectRejoin("c", "a0 a1", 8, "a0 a1")
	r.expect(beat("x", 8), "8 a2 a3")
}

// c consumes all of a, of which the catalog shows nothing or only a part at the upgrade.
func TestUpgradeWithACatalogThatIsBehind(t *testing.T) {
	for name, c := range map[string]struct {
		known           int32
		assigned, owned string
		kept            string
	}{
		"unknown topic":                {0, "a0 a1 a2 a3", "", ""},
		"unknown partitions":           {2, "a0 a1 a2 a3", "", "a0 a1"},
		"unknown partitions to revoke": {2, "a0 a1", "a0 a1 a2 a3", "a0 a1"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			current := r.topics
			r.setTopics(current.with("a", 1, c.known))
			var err error
			r.m, err = Upgrade("g", r.config, classicGroup(c.assigned, c.owned), group.Stable, r.env)
			must.Succeed(t, err)
			r.expect(join("x", "a"), "8")
			r.setTopics(current)
			r.expect(beat("x", 8), "9 unchanged")
			r.m = r.restored()
			r.expect(beat("x", 9), "9 unchanged")
			r.expectRejoin("c", "a0 a1 a2 a3", 7, c.kept)
			r.expect(beat("x", 9), "9 unchanged")
			r.expectRejoin("c", c.kept, 9, "a0 a1")
			r.expect(beat("x", 9), "9 a2 a3")
		})
	}
}

func TestUpgradeWithADeletedTopicDelaysNoOtherTopic(t *testing.T) {
	r := newRig(t)
	var err error
	r.m, err = Upgrade("g", r.config, classicGroup("z0", ""), group.Stable, r.env)
	must.Succeed(t, err)
	r.expect(join("x", "a"), "8 a2 a3")
	r.expectRejoin("c", "", 8, "a0 a1")
}

func TestClassicMemberThatDoesNotRejoinIsRemoved(t *testing.T) {
	r := upgraded(t, classicGroup("a0 a1 a2 a3", ""))
	for range 3 {
		_, err := r.mustRejoin("c", 7)
		must.Succeed(t, err)
		r.wait(10 * time.Second)
	}
	r.expectMembers("x")
}

func TestMemberIDIsIssuedBeforeTheSubscriptionIsParsed(t *testing.T) {
	r := settled(t)
	request := group.JoinRequest{NewMemberID: "new", RequireMemberID: true, ProtocolType: ProtocolType, Protocols: []group.Protocol{{Name: "range"}}}
	joined, err := r.m.Join(r.env, request)
	if !errors.Is(r.finish(err), group.ErrMemberIDRequired) || joined.MemberID != "new" {
		t.Fatalf("first join: %+v, %v", joined, err)
	}
	request.MemberID = joined.MemberID
	if _, err = r.m.Join(r.env, request); !errors.Is(r.finish(err), group.ErrInconsistentProtocol) {
		t.Errorf("second join without a subscription: %v", err)
	}
}

func TestRefusedUpgrades(t *testing.T) {
	for want, change := range map[error]func(*Config, *group.Snapshot){
		errUpgradeDisabled: func(c *Config, _ *group.Snapshot) { c.DisableUpgrade = true },
		errTooManyMembers:  func(c *Config, _ *group.Snapshot) { c.MaxSize = 0 },
		errNotConsumers:    func(_ *Config, s *group.Snapshot) { s.ProtocolType = "connect" },
		errMalformed:       func(_ *Config, s *group.Snapshot) { s.Members[0].Assignment = []byte("all") },
		errCustomAssignor:  func(_ *Config, s *group.Snapshot) { s.Members[0].Assignment = []byte{0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 9} },
	} {
		r, s := newRig(t), classicGroup("a0", "")
		change(&r.config, &s)
		_, err := Upgrade("g", r.config, s, group.Stable, r.env)
		wants(t, err, want)
	}
}

func FuzzEmbeddedProtocol(f *testing.F) {
	f.Add(subscription([]string{"a"}, parse("a0 b1"))[0].Metadata)
	f.Add(encodeAssignment(nil, parse("a0 b1")))
	f.Add([]byte(strings.Repeat("\x00", 2) + "\x7f\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if s, _ := parseSubscription(b); len(s.topics)+len(s.owned) > len(b) {
			t.Fatalf("%d bytes became %+v", len(b), s)
		}
		if assigned, _, valid := parseAssignment(b); valid && len(b) > 0 {
			if encoded := encodeAssignment(b, assigned); !bytes.HasPrefix(b[2:], encoded[2:len(encoded)-4]) {
				t.Fatalf("%x was written again as %x", b, encoded)
			}
		}
	})
}
