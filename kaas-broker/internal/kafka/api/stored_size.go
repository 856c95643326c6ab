package api

import (
	"context"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

// measureTimeout bounds how long an answer waits for the files of leaderless partitions.
const measureTimeout = 3 * time.Second

// surveys look into leaderless partitions, one at a time on each volume: a volume that hangs takes
// one goroutine, however often clients ask.
type surveys struct {
	mutex sync.Mutex
	busy  map[string]bool // by the volume's name
}

func (s *surveys) begin(volume string) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.busy[volume] {
		return false
	}
	if s.busy == nil {
		s.busy = map[string]bool{}
	}
	s.busy[volume] = true
	return true
}

func (s *surveys) end(volume string) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	delete(s.busy, volume)
}

// finding is the size of one leaderless partition.
type finding struct {
	of   *reportedPartition
	size int64
}

// measure finds the sizes that are unknown. What cannot be measured, or not in time, has size 0: who
// empties a volume must see that it is there.
func (h *Handlers) measure(ctx context.Context, all []*reportedPartition, dirs *logDirs) []*reportedPartition {
	unled := map[string][]*reportedPartition{}
	count := 0
	for _, reported := range all {
		if location := reported.topic.Location(reported.index).Volume; reported.size == unknownSize && dirs.open[location] != nil {
			unled[location] = append(unled[location], reported)
			count++
		}
	}
	if count == 0 {
		return all
	}
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	// The buffer fits every result, so a send cannot block after the reader has left.
	findings, ends := make(chan finding, count), make(chan struct{}, len(unled))
	begun := 0
	for name, partitions := range unled {
		volume, err := h.Volumes.Volume(name)
		if err != nil || !h.surveys.begin(name) {
			continue
		}
		begun++
		go func() {
			defer func() { ends <- struct{}{} }()
			defer h.surveys.end(name)
			survey(ctx, volume, partitions, findings)
		}()
	}
	for range begun {
		select {
		case <-ends:
		case <-ctx.Done():
		}
	}
	for range len(findings) {
		found := <-findings
		found.of.size = found.size
	}
	for _, reported := range all {
		reported.size = max(reported.size, 0)
	}
	return all
}

func survey(ctx context.Context, volume *storage.Volume, partitions []*reportedPartition, findings chan<- finding) {
	for _, reported := range partitions {
		if ctx.Err() != nil {
			return
		}
		if size, err := storedSize(volume, reported.topic, reported.index); err == nil { // otherwise its new leader reports the error
			findings <- finding{reported, size}
		}
	}
}

// storedSize is the bytes of a partition's records by its files.
func storedSize(volume *storage.Volume, topic *catalog.Topic, index int32) (int64, error) {
	of := topicdir.Topic{Name: topic.Name, ID: topic.ID, Partitions: topic.Partitions}
	segments, err := metastore.StoredSegments(volume, of, index, topic.Location(index))
	return segments.Bytes, err
}
