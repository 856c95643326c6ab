package metastore

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Where kaas stored its topics before there was an assignment.
const (
	statesName    = "topic_state"
	deletionsName = "topic_deletions"
	stateSuffix   = ".json"
	stateLimit    = 64 << 10
	stateVersion  = 1
)

// state is the content of such a file.
type state struct {
	Version    int       `json:"version"`
	Name       string    `json:"name"`
	ID         uuid.UUID `json:"topicId"`
	Partitions int32     `json:"partitions"` // 0 while the first were being made
}

// ErrNoAssignment means that the volume has topics, and nothing says which of them there are. To
// begin without them would be to lose them: also when the assignment was only overlooked, by a
// listing that ran while another controller replaced it.
var ErrNoAssignment = errors.New("the file assignment.*.json, which lists the topics, is missing: " +
	"stop all brokers, and run kaas repair-volumes --rebuild-assignment")

// Import reads the topics of a cluster directory that has no assignment yet. It changes nothing, so
// that it can be repeated until the first assignment is written. The error is ErrNoAssignment when
// there must have been one.
func Import(cluster vfs.Dir, volume *storage.Volume) ([]*assignment.Topic, error) {
	if _, err := cluster.Stat(statesName); errors.Is(err, fs.ErrNotExist) {
		return nil, refuseTopics(volume)
	} else if err != nil {
		return nil, fmt.Errorf("look for %s: %w", statesName, err)
	}
	var topics []*assignment.Topic
	deleted := map[uuid.UUID]bool{}
	err := eachState(cluster, deletionsName, func(st state) error {
		deleted[st.ID] = true
		topics = append(topics, rowOf(st, assignment.Deleting, nil))
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = eachState(cluster, statesName, func(st state) error {
		if deleted[st.ID] {
			return nil
		}
		t := topicdir.Topic{Name: st.Name, ID: st.ID, Partitions: st.Partitions}
		config, err := topicdir.ReadConfig(volume, t)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		topicState := assignment.Live
		if st.Partitions == 0 {
			topicState = assignment.Deleting // its creation was never answered
		}
		topics = append(topics, rowOf(st, topicState, config))
		return nil
	})
	return topics, err
}

// refuseTopics returns an ErrNoAssignment that names a topic's directory, nil if there is none.
func refuseTopics(volume *storage.Volume) error {
	found, err := topicdir.Find(volume)
	if err != nil {
		return err
	}
	if found != "" {
		return fmt.Errorf("found the topic directory %s, but %w", found, ErrNoAssignment)
	}
	return nil
}

func rowOf(st state, topicState assignment.TopicState, config map[string]string) *assignment.Topic {
	return &assignment.Topic{Name: st.Name, ID: st.ID, State: topicState, Config: config, Partitions: make([]assignment.Partition, st.Partitions)}
}

// eachState calls do for each file of a directory of states. An unreadable one stops it: to go on
// without would be to forget a topic.
func eachState(cluster vfs.Dir, name string, do func(state) error) error {
	dir, err := cluster.OpenDir(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("open %s: %w", name, err)
	}
	defer func() { _ = dir.Close() }()
	entries, err := dir.List()
	if err != nil {
		return fmt.Errorf("list %s: %w", dir.Path(), err)
	}
	for _, entry := range entries {
		if entry.IsDir || strings.HasPrefix(entry.Name, ".") || !strings.HasSuffix(entry.Name, stateSuffix) {
			continue
		}
		data, err := vfs.ReadFile(dir, entry.Name, stateLimit)
		if err != nil {
			return fmt.Errorf("read topic state: %w", err)
		}
		var st state
		if err := json.Unmarshal(data, &st); err != nil || st.Version != stateVersion || st.Partitions < 0 || st.ID == uuid.Nil || st.Name == "" {
			return &storage.CorruptionError{Dir: dir.Path(), File: entry.Name, Offset: -1, Cause: "it is no topic state of version 1"}
		}
		if err := do(st); err != nil {
			return err
		}
	}
	return nil
}

// RemoveImported removes what Import has read, once an assignment is written. What was imported
// must not be found again when the assignment is lost: topics would come back as they were long
// ago. The manifests are the operator's files, so they stay.
func RemoveImported(cluster vfs.Dir) error {
	for _, name := range []string{statesName, deletionsName} {
		if err := removeFolder(cluster, name); err != nil {
			return fmt.Errorf("remove %s, which the assignment replaces: %w", name, err)
		}
	}
	return nil
}

func removeFolder(parent vfs.Dir, name string) error {
	dir, err := parent.OpenDir(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	entries, err := dir.List()
	for _, entry := range entries {
		if err == nil && !entry.IsDir {
			err = dir.Remove(entry.Name)
		}
	}
	if err := errors.Join(err, dir.Close()); err != nil {
		return err
	}
	if err := parent.Rmdir(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return parent.Sync()
}
