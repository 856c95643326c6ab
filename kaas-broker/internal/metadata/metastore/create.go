package metastore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// NewTopic is a topic to be made.
type NewTopic struct {
	Name string
	// Partitions is at least 1; the broker's default is filled in by the caller.
	Partitions int32
	// Config are the topic's overrides by Kafka's dotted names.
	Config map[string]string
	// ReplicationFactor is how many replicas clients are shown; 0 is the brokers' default.
	ReplicationFactor int32
	// Replicas are a manual assignment, one list for each partition. The first broker of a list
	// becomes the leader. nil leaves that to the controller.
	Replicas [][]int32
	// Declared is the declaration that asks for the topic; nil for a client's request.
	Declared *assignment.Declaration
}

// CreateTopics makes the topics of one request. Those without an error are durable and in the
// catalog when it returns. With validateOnly the outcomes are what the topics would be, without
// ids.
//
// An error is about the name (ErrTopicExists, catalog.ErrInvalidName, catalog.ErrReservedName),
// ErrInvalidPartitions, ErrPartitionLimit, ErrInvalidConfig (also ErrInvalidVolumeBinding),
// ErrDataMissing, ErrDeclarationsUnread, volumes.ErrOffline, an error of the assignment store, or a
// storage error, after which the topic is deleted again. After assignment.ErrUncertain, Run
// finishes the topics.
//
// It adds the topics to the assignment in the state "making", creates their directories, and then
// makes them live. The next controller finishes a topic that is still in that state. A controller
// that was replaced in between makes only empty directories, under a new id that its successor
// finishes or deletes.
func (s *Store) CreateTopics(ctx context.Context, topics []NewTopic, validateOnly bool) []Outcome {
	s.options.Volumes.AwaitOpening(ctx)
	all := make([]Outcome, len(topics))
	ids := make([]uuid.UUID, len(topics))
	var rows []*assignment.Topic
	mayCreate := s.automaticCheck(ctx, topics)
	addRows := func(draft *assignment.Draft) error {
		rows = nil
		checks := s.checksOf(draft)
		checks.countPlanned(plannedOf(ctx))
		deleted := deletedSince(draft, requestOf(ctx))
		for i, n := range topics {
			all[i].Err = checks.newTopic(n)
			if all[i].Err != nil || validateOnly {
				continue
			}
			if deleted[n.Name] || n.Declared != nil && outlived(draft, n.Declared.UID) {
				all[i].Err = ErrUnknownTopic
				continue
			}
			all[i].Err = mayCreate(n.Name)
			if all[i].Err != nil {
				continue
			}
			row, err := checks.newRow(n, requestOf(ctx))
			all[i].Err = err
			if err != nil {
				continue
			}
			ids[i] = row.ID
			draft.Put(row)
			rows = append(rows, row)
		}
		return nil
	}
	if err := s.changeOrResume(ctx, addRows, func(ctx context.Context) { s.makeLive(ctx, rows) }); err != nil {
		return outcomes(len(topics), err)
	}
	if validateOnly {
		for i, n := range topics {
			if all[i].Err == nil {
				all[i].Topic = s.preview(n.Name, n.Partitions, n.Config)
				all[i].Topic.ReplicationFactor = n.ReplicationFactor
			}
		}
		return all
	}
	failed := s.makeLive(ctx, rows)
	for i, id := range ids {
		if all[i].Err == nil {
			all[i].Err = failed[id]
		}
		if errors.Is(all[i].Err, ErrTopicExists) { // perhaps by an earlier attempt, which was still under way
			if topic, made := s.Made(ctx, topics[i].Name); made {
				all[i], ids[i] = Outcome{}, topic.ID
			}
		}
	}
	s.confirmExisting(ctx, topics, all)
	s.awaitLeaders(ctx, ids)
	return s.shown(ctx, all, ids)
}

func (c *checks) newRow(n NewTopic, request string) (*assignment.Topic, error) {
	id, err := newTopicID()
	if err != nil {
		return nil, err
	}
	volumes, err := c.choose(n.Config, nil, n.Partitions)
	if err != nil {
		return nil, err
	}
	row := &assignment.Topic{
		Name: n.Name, ID: id, State: assignment.Making, Config: n.Config, Partitions: make([]assignment.Partition, n.Partitions), Request: request,
		Declared: n.Declared, ReplicationFactor: n.ReplicationFactor,
	}
	setVolumes(row, volumes)
	c.store.place(c.draft, row, 0)
	for i, replicas := range n.Replicas {
		c.store.assign(row, int32(i), replicas)
	}
	return row, nil
}

func (s *Store) place(draft *assignment.Draft, row *assignment.Topic, from int32) {
	if s.options.Place != nil {
		s.options.Place(draft, row, from)
	}
}

// makeLive creates the directories of topics that are "making", and then puts the topics into
// service. It returns the failures by topic id. Failed topics are deleted again, so that a client
// which saw an error does not find the topic later. Once begun, it finishes even if ctx ends.
func (s *Store) makeLive(ctx context.Context, rows []*assignment.Topic) map[uuid.UUID]error {
	rows = slices.DeleteFunc(rows, func(row *assignment.Topic) bool {
		_, written := s.options.Assignments.Current().Topic(row.ID) // not if an interrupted write has failed
		return !written
	})
	if len(rows) == 0 {
		return nil
	}
	ctx = context.WithoutCancel(ctx)
	for _, row := range rows {
		defer s.builders.enter(row.ID)()
	}
	failed := s.makeDirectories(ctx, rows)
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		for _, row := range rows {
			now, found := draft.Topic(row.ID)
			if !found || now.State != assignment.Making {
				continue
			}
			if failed[row.ID] != nil && now.Mirror.Name != "" {
				continue // Run retries: a deletion would free the name, and delete the KafkaTopic of a resync
			}
			next := now.Clone()
			next.State = assignment.Live
			if failed[row.ID] != nil {
				next.State = assignment.Deleting
			}
			draft.Put(next)
		}
		return nil
	})
	if err != nil {
		for _, row := range rows {
			failed[row.ID] = errors.Join(failed[row.ID], err)
		}
	}
	s.notify()
	return failed
}

// makeDirectories builds only the topics whose deleted namesakes are fenced.
func (s *Store) makeDirectories(ctx context.Context, rows []*assignment.Topic) map[uuid.UUID]error {
	dirs := make([]topicdir.Topic, len(rows))
	for i, row := range rows {
		dirs[i] = dirsOf(row)
	}
	failed := map[uuid.UUID]error{}
	var all []building
	for i, err := range s.fenceDeleted(ctx, dirs...) {
		row := rows[i]
		if err != nil {
			failed[row.ID] = err
			continue
		}
		b := building{Topic: dirs[i], following: row.Mirror.Follows(), floor: row.EpochFloor}
		for _, p := range row.Partitions {
			b.volumes = append(b.volumes, p.Location().Volume)
		}
		all = append(all, b)
	}
	for i, err := range s.build(ctx, all) {
		if errors.Is(err, vfs.ErrName) {
			err = fmt.Errorf("%w: the volume ignores case, and has %s in another spelling", ErrCollision, all[i].Name)
		}
		if err != nil {
			failed[all[i].ID] = err
		}
	}
	return failed
}
