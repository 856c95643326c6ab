package broker_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

// send lets the client route a request, in its latest version.
func (m *mirrored) send(at *node, request kmsg.Request) kmsg.Response {
	m.t.Helper()
	client := m.client(at)
	defer client.Close()
	response, err := client.Request(m.t.Context(), request)
	must.Succeed(m.t, err)
	return response
}

func (m *mirrored) deleteGroup(at *node, group string) {
	m.t.Helper()
	response := m.send(at, &kmsg.DeleteGroupsRequest{Groups: []string{group}}).(*kmsg.DeleteGroupsResponse)
	must.Succeed(m.t, kerr.ErrorForCode(response.Groups[0].ErrorCode))
}

// resetShare sets the start offset of a share group in the topic in.
func (m *mirrored) resetShare(at *node, group string, start int64) {
	m.t.Helper()
	response := m.send(at, &kmsg.AlterShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
		{Topic: "in", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: start}}},
	}}).(*kmsg.AlterShareGroupOffsetsResponse)
	must.Succeed(m.t, kerr.ErrorForCode(response.ErrorCode))
}

func (m *mirrored) expectShareStart(group string, want int64) {
	m.t.Helper()
	response := m.send(m.at, &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{
		{GroupID: group, Topics: []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{{Topic: "in", Partitions: []int32{0}}}},
	}}).(*kmsg.DescribeShareGroupOffsetsResponse)
	if got := response.Groups[0].Topics[0].Partitions[0].StartOffset; got != want {
		m.t.Errorf("share group %s starts at %d, want %d", group, got, want)
	}
}

func (m *mirrored) groupsHere() (names []string) {
	for _, g := range m.send(m.at, kmsg.NewPtrListGroupsRequest()).(*kmsg.ListGroupsResponse).Groups {
		names = append(names, g.Group)
	}
	return slices.Sorted(slices.Values(names))
}

func (m *mirrored) promoteAll(pairs ...string) adminapi.MirrorStatus {
	m.t.Helper()
	must.Succeed(m.t, m.change(append(pairs, adminapi.KeyPromote, adminapi.AllTopics)...))
	return m.await(func(s adminapi.MirrorStatus) bool { return s.State == adminapi.StatePromoted })
}

// The groups have different coordinators, so some calls cross the network.
func TestMirrorCopiesShareGroups(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 2, func(m *mirrored) {
		kept, deleted := []string{"a", "b", "c", "local"}, []string{"w", "x", "y", "z"}
		for _, group := range slices.Concat(kept, deleted) {
			m.resetShare(m.source, group, 1)
		}
		m.create()
		m.await(func(adminapi.MirrorStatus) bool { return len(m.groupsHere()) == 8 })
		m.resetShare(m.at, "local", 3)
		for i := range kept {
			m.resetShare(m.source, kept[i], 2)
			m.deleteGroup(m.source, deleted[i])
		}
		m.promoteAll()
		for group, start := range map[string]int64{"a": 2, "b": 2, "c": 2, "local": 3} {
			m.expectShareStart(group, start)
		}
		if got := m.groupsHere(); !slices.Equal(got, kept) {
			m.t.Errorf("groups %v, want %v", got, kept)
		}
	})
}

// Each change happens before a restart, so the controller knows the imports only from storage.
func TestMirrorRemovesOnlyOffsetsThatAreGone(t *testing.T) {
	testtier.Change(t)
	unlist := func(code int16) func(m *mirrored) {
		return func(m *mirrored) {
			m.edit(func(r kmsg.Response) {
				switch r := r.(type) {
				case *kmsg.ListGroupsResponse:
					r.Groups = nil
				case *kmsg.OffsetFetchResponse:
					if code != 0 {
						r.Groups[0].ErrorCode, r.Groups[0].Topics = code, nil
					}
				}
			})
		}
	}
	for name, c := range map[string]struct {
		change func(m *mirrored)
		stays  bool
	}{
		"deleted":  {func(m *mirrored) { m.deleteGroup(m.source, "app") }, false},
		"unlisted": {unlist(0), true},
		"hidden":   {unlist(kerr.GroupAuthorizationFailed.Code), true},
		"now reads another topic": {func(m *mirrored) {
			m.deleteGroup(m.source, "app")
			m.consumeOut(m.source)
		}, false},
		"now a share group": {func(m *mirrored) {
			m.deleteGroup(m.source, "app")
			m.resetShare(m.source, "app", 1)
		}, false},
		"committed here": {func(m *mirrored) {
			m.commit(m.at, 2)
			m.deleteGroup(m.source, "app")
		}, true},
		"has moved here": {func(m *mirrored) {
			m.consumeOut(m.at)
			m.deleteGroup(m.source, "app")
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			playMirrored(t, 1, func(m *mirrored) {
				m.commit(m.source, 2)
				m.resetShare(m.source, "workers", 1)
				m.create()
				m.await(func(adminapi.MirrorStatus) bool { return len(m.groupsHere()) == 2 })
				must.Succeed(m.t, m.change(adminapi.KeyPaused, "true"))
				time.Sleep(time.Second)
				c.change(m)
				m.resetShare(m.source, "workers", 2)
				m.restart()
				must.Succeed(m.t, m.change(adminapi.KeyPaused, "false"))
				m.promoteAll()
				client := m.client(m.at)
				defer client.Close()
				offsets, err := kadm.NewClient(client).FetchOffsets(m.t.Context(), "app")
				if _, found := offsets.Lookup("in", 0); found != c.stays || err != nil {
					m.t.Errorf("offsets %v, error %v", offsets, err)
				}
				m.expectShareStart("workers", 2)
			})
		})
	}
}

// consumeOut runs a member of the group app, which commits only in the topic out.
func (m *mirrored) consumeOut(at *node) {
	m.t.Helper()
	member := m.client(at, kgo.ConsumerGroup("app"), kgo.ConsumeTopics("out"))
	defer member.Close()
	must.Succeed(m.t, member.CommitRecords(m.t.Context(), member.PollFetches(m.t.Context()).Records()...))
}
