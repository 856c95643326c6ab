package endurance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/streamsmember"
)

// streamsGroup converts a group with offsets, and grows it to three members in two processes. One
// leaves, and the others and the group have to expire.
func streamsGroup(j *job) {
	const standbys = "streams.num.standby.replicas"
	changelog := j.name + "-changelog"
	j.commitOffset(inputTopic)
	j.kaas("config", "set", "--group", j.name, standbys+"=1")
	var members streamsmember.Members
	for i := range 3 {
		members = append(members, &streamsmember.Member{
			Group: j.name, ID: fmt.Sprint("thread-", i), Process: fmt.Sprint("process-", i%2), Topology: streamsmember.Stateful(inputTopic, changelog),
		})
		j.awaitTasks(members, min(i, 1)*partitions)
	}
	j.withClient("leave", func(ctx context.Context, client *kgo.Client) error {
		if err := members[0].Leave(streamsmember.Via(ctx, client, j.name)); !errors.Is(err, kerr.UnknownMemberID) {
			return err
		}
		return nil
	})
	j.awaitTasks(members[1:], partitions)
	j.kaas("config", "unset", "--group", j.name, standbys)
	j.deleteTopic(changelog)
}

func (j *job) awaitTasks(members streamsmember.Members, standbys int) {
	j.withClient("rebalance", func(ctx context.Context, client *kgo.Client) error {
		for send := streamsmember.Via(ctx, client, j.name); ; time.Sleep(500 * time.Millisecond) {
			settled, err := members.Heartbeat(send)
			if errors.Is(err, streamsmember.ErrTaskHeldTwice) || errors.Is(err, kerr.FencedMemberEpoch) {
				j.t.Errorf("%s: %v", j.name, err)
			}
			if active, standby := members.Tasks(); err != nil || settled && active == partitions && standby == standbys {
				return err
			}
		}
	})
}
