package snapshot

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/snapshotpart"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// offlineTimeout is after how long without progress the partitions without a leader count as
	// offline. A failover takes less.
	offlineTimeout = 15 * time.Second
	// maxNamed is how many offline partitions an error names.
	maxNamed = 10
)

// leadership is a partition with the broker that links it.
type leadership struct {
	snapshotpart.Leadership

	node int32
}

// partition is one that a snapshot needs.
type partition struct {
	key  assignment.Key
	name string
	row  assignment.Partition
}

// awaitLeaders returns when every partition has a leader, or the rest may be left out.
func (a *attempt) awaitLeaders(ctx context.Context) error {
	backoff := retry.Backoff{Initial: 20 * time.Millisecond, Max: time.Second}
	fewest, progressed := math.MaxInt, time.Now()
	for {
		current := a.Assignments.Current()
		live := a.liveBrokers(current)
		surveying, cancel := context.WithTimeout(ctx, callTimeout)
		surveys, failed := a.askAll(surveying, live, snapshotpart.Request{Step: snapshotpart.Survey})
		cancel()
		a.online = a.volumes()
		a.brokers = slices.DeleteFunc(live, func(b assignment.Broker) bool { return len(surveys[b.ID].Leaderships) == 0 })
		var lacking []partition
		a.chosen, lacking = a.choose(current, surveys)
		if len(lacking) == 0 {
			return nil
		}
		if len(lacking) < fewest {
			fewest, progressed = len(lacking), time.Now()
		}
		if time.Since(progressed) >= offlineTimeout {
			return a.leaveOut(lacking, surveys, failed)
		}
		a.reportf("waiting for a leader of %s, %d of %d partitions left", lacking[0].name, len(lacking), len(lacking)+len(a.chosen))
		if err := retry.Sleep(ctx, backoff.Next()); err != nil {
			return err
		}
	}
}

// choose takes the newest leadership of each partition that the snapshot needs. A replaced leader may
// not know it yet. If it is the only one here, its link fails on the claim check.
func (a *attempt) choose(current *assignment.Assignment, from reports) (chosen map[assignment.Key]leadership, lacking []partition) {
	newest := map[assignment.Key]leadership{}
	for node, r := range from {
		for _, l := range r.Leaderships {
			if known, has := newest[l.Key]; !has || l.Epoch > known.Epoch {
				newest[l.Key] = leadership{l, node}
			}
		}
	}
	chosen = make(map[assignment.Key]leadership, len(newest))
	need := func(k assignment.Key, topic string, row assignment.Partition) {
		if l, led := newest[k]; led && a.isOnline(l.Location.Volume) {
			chosen[k] = l
		} else {
			lacking = append(lacking, partition{k, fmt.Sprintf("%s-%d", topic, k.Partition), row})
		}
	}
	for _, t := range current.Topics() {
		if a.only != uuid.Nil && t.ID != a.only {
			continue
		}
		for i := 0; t.State == assignment.Live && i < len(t.Partitions); i++ {
			need(assignment.Key{Topic: t.ID, Partition: int32(i)}, t.Name, t.Partitions[i])
		}
	}
	for i := range a.Stores.Slots.Count() {
		var row assignment.Partition
		if i < len(current.Slots) {
			row = current.Slots[i]
		}
		need(assignment.SlotKey(int32(i)), snapshots.CoordinatorTopic, row)
	}
	return chosen, lacking
}

func (a *attempt) isOnline(volume string) bool {
	return slices.ContainsFunc(a.online, func(v *storage.Volume) bool { return v.ID() == volume })
}

// leaveOut accepts offline partitions if the request allows that, and otherwise names them.
func (a *attempt) leaveOut(lacking []partition, surveys reports, failed failures) error {
	if a.creation.AllowIncomplete {
		a.offline = map[assignment.Key]bool{}
		for _, p := range lacking {
			a.offline[p.key] = true
		}
		return nil
	}
	var named []string
	for _, p := range lacking[:min(len(lacking), maxNamed)] {
		named = append(named, fmt.Sprintf("%s (%s)", p.name, a.whyOffline(p, surveys, failed)))
	}
	if len(lacking) > maxNamed {
		named = append(named, fmt.Sprintf("and %d more", len(lacking)-maxNamed))
	}
	advice := "see kaas status"
	if a.creation.clone == nil {
		advice += ", or leave them out with --allow-incomplete"
	}
	return adminapi.Refuse(kerr.LeaderNotAvailable, "partitions are offline: %s; %s", strings.Join(named, ", "), advice)
}

func (a *attempt) whyOffline(p partition, surveys reports, failed failures) string {
	for _, r := range surveys {
		if i := slices.IndexFunc(r.Offline, func(o snapshotpart.Offline) bool { return o.Key == p.key }); i >= 0 {
			return r.Offline[i].Reason
		}
	}
	switch volume := p.row.Location().Volume; {
	case !a.isOnline(volume):
		return fmt.Sprintf("the active controller cannot use volume %s", volume)
	case failed[p.row.Assigned] != nil:
		return failed[p.row.Assigned].Error()
	default:
		return "it has no leader"
	}
}
