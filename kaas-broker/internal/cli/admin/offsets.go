package admin

import (
	"cmp"
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// leaderTimeout is how long a partition may lack a leader, as a new one does, before its offsets
// count as unknown.
const leaderTimeout = 5 * time.Second

// listOffsets returns the offsets that are known. For the others, their entry or else the error says
// why. It waits only for causes that may pass by themselves.
func (c *Client) listOffsets(
	ctx context.Context, topic string, list func(context.Context, ...string) (kadm.ListedOffsets, error),
) (offsets kadm.ListedOffsets, err error) {
	waiting, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	err = retry(waiting, func() error {
		offsets, err = list(ctx, topic)
		if err = cmp.Or(shardError(err), offsets.Error()); err != nil && offsets != nil {
			return c.addCauses(ctx, topic, offsets, err)
		}
		return err
	})
	return offsets, err
}

// addCauses gives each unavailable partition an entry with its cause. It returns a transient cause if
// there is one.
func (c *Client) addCauses(ctx context.Context, topic string, offsets kadm.ListedOffsets, listErr error) error {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	cluster, err := request.RequestWith(ctx, c.raw)
	if err != nil || len(cluster.Topics) != 1 {
		return listErr
	}
	if offsets[topic] == nil {
		offsets[topic] = map[int32]kadm.ListedOffset{}
	}
	causes := c.Unavailable(ctx, cluster.Brokers, &cluster.Topics[0])
	for _, p := range cluster.Topics[0].Partitions {
		listed, found := offsets[topic][p.Partition]
		if found && listed.Err == nil {
			continue
		}
		cause := cmp.Or(causes[p.Partition], listed.Err, listErr)
		offsets[topic][p.Partition] = kadm.ListedOffset{Topic: topic, Partition: p.Partition, Offset: -1, Err: cause}
		if !isTransient(err) {
			err = cause
		}
	}
	return cmp.Or(err, listErr)
}
