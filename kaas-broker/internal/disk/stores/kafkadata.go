package stores

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

var kafkaPartition = regexp.MustCompile(`-\d+$`)

// refuseKafkaData refuses a log directory that Apache Kafka has run on, and only reads. kaas would
// show none of its topics, and Kafka does not start beside directories that it does not know. A
// directory that is only formatted, or that kaas already uses, stays usable.
func refuseKafkaData(directory vfs.FS) error {
	root, err := directory.OpenDir(".")
	if err != nil {
		return err
	}
	defer root.Close()
	if _, err := root.Stat(clusterdir.IdentityName); err == nil {
		return nil
	}
	entries, err := root.List()
	if err != nil {
		return err
	}
	name := kafkaEntry(entries)
	if name == "" {
		return nil
	}
	if identified, err := storage.HasIdentity(directory); err != nil || identified {
		return err
	}
	return kafkaDataError(name)
}

func kafkaDataError(name string) error {
	return fmt.Errorf("it holds the data of Apache Kafka (%q), which kaas cannot read and has not changed: use an empty directory", name)
}

// kafkaEntry names an entry that a running Kafka has made, and kafka-storage.sh format does not.
func kafkaEntry(entries []vfs.Entry) string {
	formatted := slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == "meta.properties" && !e.IsDir })
	for _, e := range entries {
		isCheckpoint := !e.IsDir && (e.Name == "recovery-point-offset-checkpoint" || e.Name == "replication-offset-checkpoint")
		isPartition := formatted && e.IsDir && kafkaPartition.MatchString(e.Name) && e.Name != "__cluster_metadata-0"
		if isCheckpoint || isPartition {
			return e.Name
		}
	}
	return ""
}
