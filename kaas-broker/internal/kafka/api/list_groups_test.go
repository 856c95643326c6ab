package api_test

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

func TestListGroupsLeavesOutEmptyGroupsOfOtherTopics(t *testing.T) {
	b := groupBench(t, without("DESCRIBE TOPIC secret"))
	b.topic("other", 1)
	b.member()
	expectCode(t, "commit", b.commit(commitOf(9, "alone", "events", 1, 42)), nil)
	expectCode(t, "commit", b.commit(commitOf(9, "elsewhere", "other", 0, 42)), nil)
	for _, c := range []struct{ topics, want []string }{
		{nil, []string{"alone", "elsewhere", "workers"}},
		{[]string{"events"}, []string{"alone", "workers"}},
		{[]string{"missing", "other"}, []string{"elsewhere", "workers"}},
		{[]string{"secret"}, []string{"alone", "elsewhere", "workers"}},
	} {
		request := &kmsg.ListGroupsRequest{Version: 5}
		adminapi.Put(&request.UnknownTags, adminapi.Coverage{Topics: c.topics})
		var got []string
		for _, g := range ask[*kmsg.ListGroupsResponse](b, request).Groups {
			got = append(got, g.Group)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("topics %v: the groups are %v, want %v", c.topics, got, c.want)
		}
	}
}

func TestOffsetFetchLeavesOutOtherTopicsOnRequest(t *testing.T) {
	b := groupBench(t)
	b.topic("other", 1)
	expectCode(t, "commit", b.commit(commitOf(9, "both", "events", 1, 42)), nil)
	expectCode(t, "commit", b.commit(commitOf(9, "both", "other", 0, 42)), nil)
	for _, c := range []struct{ topics, want []string }{{nil, []string{"events", "other"}}, {[]string{"other"}, []string{"other"}}} {
		wanted := kmsg.OffsetFetchRequestGroup{Group: "both", MemberEpoch: -1}
		adminapi.Put(&wanted.UnknownTags, adminapi.Coverage{Topics: c.topics})
		var got []string
		for _, topic := range ask[*kmsg.OffsetFetchResponse](b, &kmsg.OffsetFetchRequest{Version: 9, Groups: []kmsg.OffsetFetchRequestGroup{wanted}}).Groups[0].Topics {
			got = append(got, topic.Topic)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("topics %v: the offsets are of %v, want %v", c.topics, got, c.want)
		}
	}
}
