package api_test

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	brokeraccess "github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// hidingOne allows everything but one topic, which a test may change.
type hidingOne struct {
	rulesOf
	topic string
}

func (h *hidingOne) Authorize(_ *auth.Subject, _ auth.Operation, on auth.Resource) bool {
	return on.Type != auth.Topic || on.Name != h.topic
}

func (h *hidingOne) Version() any { return h.topic }

func TestRegexAndDescribeFollowTopicACLs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		acls := &hidingOne{topic: "orders-secret"}
		b := groupBench(t, func(s *setup) {
			s.authorizer = acls
			s.groups.Features = func() coordinator.Features { return coordinator.Features{ConsumerGroups: true} }
		})
		open, secret := b.topic("orders", 1), b.topic("orders-secret", 1)
		beat := &kmsg.ConsumerGroupHeartbeatRequest{
			Version: 1, Group: "g", MemberID: "m", RebalanceTimeoutMillis: 30_000, SubscribedTopicRegex: new("orders.*"),
			Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
		}
		expectOnly := func(id [16]byte) {
			t.Helper()
			var response *kmsg.ConsumerGroupHeartbeatResponse
			for range 2 { // the first starts the resolution
				response = ask[*kmsg.ConsumerGroupHeartbeatResponse](b, beat)
				expectCode(t, "heartbeat", response.ErrorCode, nil)
				beat.MemberEpoch = response.MemberEpoch
				time.Sleep(5 * time.Second)
				synctest.Wait()
			}
			if topics := response.Assignment.Topics; len(topics) != 1 || topics[0].TopicID != id {
				t.Fatalf("assigned %+v", topics)
			}
		}
		describe := func() int16 {
			request := &kmsg.ConsumerGroupDescribeRequest{Version: 1, Groups: []string{"g"}}
			return ask[*kmsg.ConsumerGroupDescribeResponse](b, request).Groups[0].ErrorCode
		}
		expectOnly(open.ID)
		expectCode(t, "describe", describe(), nil)
		acls.topic = "orders"
		expectCode(t, "describe with a hidden topic", describe(), kerr.TopicAuthorizationFailed)
		expectOnly(secret.ID)
	})
}

func TestRegexFollowsTheACLsOfEachMemberOfOneUser(t *testing.T) {
	read := func(kind auth.ResourceType, name, principal, host string) auth.Rule {
		return auth.Rule{Resource: kind, Name: name, Pattern: auth.Literal, Principal: principal, Host: host, Operation: auth.Read, Permission: auth.Allow}
	}
	members := []struct{ name, addr string }{{"east", "10.1.0.1"}, {"west", "10.2.0.1"}}
	for name, rules := range map[string][]auth.Rule{
		"token groups": {read(auth.Topic, "east", "Group:east", "*"), read(auth.Topic, "west", "Group:west", "*")},
		"hosts":        {read(auth.Topic, "east", "User:app", "10.1.0.0/16"), read(auth.Topic, "west", auth.WildcardPrincipal, "10.2.0.1")},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				acls := brokeraccess.NewACLs(config.Authorization{Enabled: true})
				acls.Apply(&policy.Policy{Rules: append(rules, read(auth.Group, "g", "User:app", "*"))})
				b := groupBench(t, func(s *setup) {
					s.authorizer = acls
					s.groups.Features = func() coordinator.Features { return coordinator.Features{ConsumerGroups: true} }
				})
				ids := [][16]byte{b.topic("east", 2).ID, b.topic("west", 2).ID}
				last := []*kmsg.ConsumerGroupHeartbeatResponse{{}, {}}
				for range 4 {
					for i, m := range members {
						subject := auth.Subject{Principal: "User:app", Groups: []string{"Group:" + m.name}, Addr: netip.MustParseAddr(m.addr)}
						b.conn = protocol.NewConn(protocol.ConnInfo{ID: m.name, Listener: listenerName, Subject: subject})
						last[i] = ask[*kmsg.ConsumerGroupHeartbeatResponse](b, &kmsg.ConsumerGroupHeartbeatRequest{
							Version: 1, Group: "g", MemberID: m.name, MemberEpoch: last[i].MemberEpoch, RebalanceTimeoutMillis: 30_000,
							SubscribedTopicRegex: new(".*"), Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
						})
						expectCode(t, "heartbeat", last[i].ErrorCode, nil)
						time.Sleep(2 * time.Second)
					}
				}
				for i, m := range members {
					if topics := last[i].Assignment.Topics; len(topics) != 1 || topics[0].TopicID != ids[i] || len(topics[0].Partitions) != 2 {
						t.Errorf("%s is assigned %+v, want all of its own topic", m.name, topics)
					}
				}
			})
		})
	}
}
