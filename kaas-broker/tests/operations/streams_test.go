package operations

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/streamsmember"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

var streamsSteps = []step{
	{"groups", 7, "streams", repeatable, func(g *generator) string {
		group, topic := g.group(), g.topic()
		if running := g.here().Groups[group]; running != nil && running.Protocol == model.Streams {
			topic = running.Topic
		}
		return line("admin: streams %s %s %s", group, topic, g.pick("a1", "a1 a2", "a1 b1", "a1 a2 b1", "a2 b1 b2 c1", "b1 c1"))
	}},
	{"groups", 2, "kaas config set --group --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas config set --group=%s %s=%d", g.group(), model.Standbys, 1+g.IntN(2))
	}},
}

func (r *request) toStreamsGroup(request kmsg.Request) (kmsg.Response, error) {
	return ask[kmsg.Response](r.client, r.toGroup(), request)
}

// streams sends heartbeats until the group has settled with the line's members.
func (r *request) streams() (string, error) {
	members, err := r.keepStreamsMembers(r.Args[2:])
	if err != nil {
		return "", err
	}
	for _, id := range r.Args[2:] {
		if !slices.ContainsFunc(members, func(m *streamsmember.Member) bool { return m.ID == id }) {
			members = append(members, r.newStreamsMember(id))
		}
	}
	// These statuses end by themselves.
	const missingInternalTopics, assignmentDelayed = 3, 5
	waits := func(s kmsg.StreamsGroupHeartbeatResponseStatus) bool {
		return s.StatusCode == missingInternalTopics || s.StatusCode == assignmentDelayed
	}
	for deadline := time.Now().Add(settleTimeout); time.Now().Before(deadline); time.Sleep(300 * time.Millisecond) {
		settled, err := members.Heartbeat(r.toStreamsGroup)
		if errors.Is(err, streamsmember.ErrTaskHeldTwice) {
			return "", &failure{"tasks", "task", err.Error()}
		} else if err != nil || settled && !slices.ContainsFunc(members[0].Status, waits) {
			return "", err
		}
	}
	return "", fmt.Errorf("the group does not settle: %v: %v", members[0].Status, members)
}

func (r *request) newStreamsMember(id string) *streamsmember.Member {
	return &streamsmember.Member{Group: r.Args[0], ID: id, Process: id[:1], Topology: streamsmember.Stateful(r.Args[1], model.Changelog)}
}

// keepStreamsMembers lets all others leave. It asks for them, because a restore may have brought
// some back.
func (r *request) keepStreamsMembers(ids []string) (kept streamsmember.Members, _ error) {
	if g := r.state.Groups[r.Args[0]]; g == nil || g.Protocol != model.Streams {
		return nil, nil
	}
	_, members, err := streamsmember.Describe(r.toStreamsGroup, r.Args[0])
	for _, m := range members {
		if slices.Contains(ids, m.ID) {
			kept = append(kept, m)
		} else if left := m.Leave(r.toStreamsGroup); len(r.Fault) == 0 { // a repeated leave finds no member
			err = cmp.Or(err, left)
		}
	}
	return kept, err
}

func (o *observer) streamsGroup(coordinator route, group string) (model.StreamsView, error) {
	state, members, err := streamsmember.Describe(func(r kmsg.Request) (kmsg.Response, error) { return call[kmsg.Response](o.client, coordinator, r) }, group)
	view := model.StreamsView{State: state, Members: len(members), Assignment: members.String()}
	view.Active, view.Standby = members.Tasks()
	return view, cmp.Or(err, members.Check())
}
