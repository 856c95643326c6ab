package main

import (
	"encoding/json"
	"path"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// assignment is the part of the cluster's list of topics that the export needs.
type assignment struct {
	Topics []struct {
		ID         string     `json:"id"`
		Partitions []struct{} `json:"partitions"`
	} `json:"topics"`
}

// countPartitions returns the topic's number of partitions, or 0 if no volume has a record of it.
func countPartitions(volumes []vfs.FS, topic topicdir.Topic) int32 {
	for _, volume := range volumes {
		for _, t := range readAssignment(volume).Topics {
			if t.ID == topic.ID.String() {
				return int32(len(t.Partitions))
			}
		}
	}
	return 0
}

// readAssignment returns an empty one after any error: a job need not have access to that directory.
func readAssignment(volume vfs.FS) assignment {
	dir, err := volume.OpenDir("__cluster")
	if err != nil {
		return assignment{}
	}
	defer dir.Close()
	entries, _ := dir.List()
	for _, entry := range slices.Backward(entries) { // the newest has the highest name
		if matches, _ := path.Match("assignment.*.json", entry.Name); matches {
			var a assignment
			if data, err := vfs.ReadFile(dir, entry.Name, 1<<30); err == nil && json.Unmarshal(data, &a) == nil {
				return a
			}
			break
		}
	}
	return assignment{}
}
