package logdirs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/affinity"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// Job moves partitions to other volumes. The brokers do the work and continue without the job. A
// job that is run again resumes where it stopped.
type Job struct {
	Cluster *kgo.Client
	// From is the volume to leave; empty for any.
	From string
	// Picks selects the partitions; nil for all.
	Picks func(Place) bool
	// To are the target volumes; empty for those that each topic is allowed on.
	To []string
	// Every is the poll interval.
	Every time.Duration
	// Timeout is how long brokers may remain unresponsive, or leave out a partition.
	Timeout time.Duration
	// Show is called with the result of every poll.
	Show func(Progress)

	chosen map[Place]string
	seen   map[Place]bool // partitions that some poll found not yet moved
	total  int
	meter  Meter
}

// Progress is how far a job is.
type Progress struct {
	Partitions int           `json:"partitions"`              // that are left
	Total      int           `json:"total"`                   // the most that there were
	Bytes      int64         `json:"bytes"`                   // that are left to copy
	Rate       int64         `json:"bytesPerSecond"`          // 0: unknown
	Left       time.Duration `json:"-"`                       // 0: unknown
	Seconds    int64         `json:"secondsLeft,omitzero"`    // the same
	Obstacle   string        `json:"obstacle,omitempty"`      // why a move has not started yet
	Silent     []int32       `json:"silentBrokers,omitempty"` // whose partitions are not counted
}

// calm is how many polls in a row must find nothing to move while a partition is missing from all
// brokers' responses: it may have been deleted, or briefly have no leader.
const calm = 3

// Run starts the moves and returns when all have finished. It also moves partitions that arrive on
// the volume meanwhile. If a partition has no possible target, Run fails before anything moves.
func (j *Job) Run(ctx context.Context) error {
	j.chosen, j.seen = map[Place]string{}, map[Place]bool{}
	answered := time.Now()
	for nothing := 0; ; {
		view, err := Look(ctx, j.Cluster)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && time.Since(answered) > j.Timeout:
			return err
		case err == nil:
			left, unlisted := j.left(view), j.unlisted(view)
			if len(left) > 0 || len(view.Silent) > 0 || unlisted == "" {
				answered = time.Now()
			} else if time.Since(answered) > j.Timeout {
				return errors.New(unlisted)
			}
			obstacle, err := j.send(ctx, view, left)
			if err != nil {
				return err
			}
			obstacle = cmp.Or(obstacle, j.hidden(view), view.Stuck(left), unlisted)
			j.show(view, left, obstacle)
			if nothing++; len(left) > 0 || len(view.Silent) > 0 || obstacle != "" {
				nothing = 0
			}
			arrived := j.allSeen(view) || j.From == "" && len(j.seen) == 0
			if nothing == calm || nothing > 0 && arrived {
				return j.checkDeleted(view)
			}
		}
		select {
		case <-time.After(j.Every):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Plan returns the partitions that Run would move, each with its Target, and moves none.
func (j *Job) Plan(ctx context.Context, view *View) ([]Partition, error) {
	j.chosen, j.seen = map[Place]string{}, map[Place]bool{}
	left := j.left(view)
	if obstacle := cmp.Or(j.hidden(view), j.unlisted(view)); obstacle != "" {
		return nil, errors.New(obstacle)
	}
	destinations, err := j.destinations(ctx, view, j.resting(left))
	for i := range left {
		left[i].Target = cmp.Or(destinations[left[i].Place], left[i].Target)
	}
	return left, err
}

// resting returns the partitions that are not yet moving to one of the target volumes.
func (j *Job) resting(left []Partition) (resting []Partition) {
	for _, p := range left {
		if p.Target == "" || p.Target == j.From || len(j.To) > 0 && !slices.Contains(j.To, p.Target) {
			resting = append(resting, p)
		}
	}
	return resting
}

// allSeen reports whether every partition that had to move is listed on some volume.
func (j *Job) allSeen(view *View) bool {
	for place := range j.seen {
		if view.location(place) == "" {
			return false
		}
	}
	return len(j.seen) > 0
}

// hidden explains why partitions may remain that no broker reports, or returns "". Without this
// check, a volume that fails while it is drained would be reported as empty, and an operator might
// discard it.
func (j *Job) hidden(view *View) string {
	for i := range view.Volumes {
		v := &view.Volumes[i]
		leaves := v.Name == j.From || j.From == "" && len(j.seen) > 0 && !j.allSeen(view)
		if leaves && len(v.Blind) > 0 {
			return fmt.Sprintf("partitions may be left on %s, which brokers %v cannot use; their logs say why", v.Name, v.Blind)
		}
	}
	return ""
}

// left are the partitions that have not arrived, are about to leave again, or are moving to From.
func (j *Job) left(view *View) (left []Partition) {
	for i := range view.Volumes {
		volume := &view.Volumes[i]
		there := slices.Contains(j.To, volume.Name)
		for _, p := range volume.Partitions {
			if j.From != "" && volume.Name != j.From && p.Target != j.From {
				continue
			}
			if (j.Picks == nil || j.Picks(p.Place)) && !(there && j.goesRight(p)) {
				left = append(left, p)
				j.seen[p.Place] = true
			}
		}
	}
	return left
}

// goesRight reports whether a partition on one of the target volumes will stay on one of them.
func (j *Job) goesRight(p Partition) bool { return p.Target == "" || slices.Contains(j.To, p.Target) }

// send requests the moves that have not been requested yet. An obstacle may be transient.
func (j *Job) send(ctx context.Context, view *View, left []Partition) (obstacle string, err error) {
	resting := j.resting(left)
	if len(resting) == 0 {
		return "", nil
	}
	destinations, err := j.destinations(ctx, view, resting)
	if err != nil {
		if len(j.chosen) > 0 { // the job has begun, and other moves continue
			return err.Error(), nil
		}
		return "", err
	}
	for place, refused := range view.Send(ctx, j.Cluster, resting, destinations) {
		switch {
		case errors.Is(refused, kerr.UnknownTopicOrPartition): // deleted meanwhile
		case errors.Is(refused, ErrTryAgain), errors.Is(refused, kerr.KafkaStorageError):
			obstacle = fmt.Sprintf("partition %s waits: %v", place, refused)
		default:
			return "", fmt.Errorf("move partition %s to %s: %w", place, destinations[place], refused)
		}
	}
	return obstacle, nil
}

// destinations keeps earlier choices, so that no partition changes its target during a move.
func (j *Job) destinations(ctx context.Context, view *View, resting []Partition) (map[Place]string, error) {
	var fresh []Partition
	for _, p := range resting {
		if location := view.location(p.Place); slices.Contains(j.To, location) || j.From != "" && location != j.From {
			j.chosen[p.Place] = location // which ends the move to another one
		} else if before := view.Volume(j.chosen[p.Place]); before == nil || before.Offline != nil {
			fresh = append(fresh, p)
		}
	}
	affinities := make(map[string]affinity.Affinity)
	wanted := affinity.Of(map[string]string{topicconfig.Volumes: strings.Join(j.To, ",")})
	var topics []string
	for _, p := range fresh {
		if _, known := affinities[p.Topic]; !known {
			affinities[p.Topic] = wanted
			topics = append(topics, p.Topic)
		}
	}
	if len(j.To) == 0 {
		var err error
		if affinities, err = Affinities(ctx, j.Cluster, topics); err != nil {
			return nil, err
		}
	}
	chosen, err := view.Spread(fresh, affinities)
	if err != nil {
		return nil, err
	}
	for place, volume := range chosen {
		j.chosen[place] = volume
	}
	return j.chosen, nil
}

func (j *Job) show(view *View, left []Partition, obstacle string) {
	p := Progress{Partitions: len(left), Obstacle: obstacle, Silent: view.Silent}
	for _, one := range left {
		p.Bytes += max(one.Size-one.Copied, 0)
	}
	j.total = max(j.total, p.Partitions)
	p.Total = j.total
	var rate float64
	rate, p.Left = j.meter.Add(time.Now(), p.Bytes)
	p.Rate, p.Seconds = int64(rate), int64(p.Left/time.Second)
	j.Show(p)
}
