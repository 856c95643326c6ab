package broker

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// kafkaFiles are the files that Apache Kafka keeps at the top of a log directory.
var kafkaFiles = []string{"meta.properties", "bootstrap.checkpoint", "recovery-point-offset-checkpoint", "replication-offset-checkpoint"}

// refuseKafkaData refuses a log directory of Apache Kafka, and only reads. kaas would show none of
// its topics, and Kafka does not start beside directories that it does not know. A directory that
// kaas already uses stays usable.
func refuseKafkaData(directory vfs.FS) error {
	root, err := directory.OpenDir(".")
	if err != nil {
		return err
	}
	defer root.Close()
	for _, name := range kafkaFiles {
		entry, err := root.Stat(name)
		switch {
		case errors.Is(err, fs.ErrNotExist), err == nil && entry.IsDir: // a topic may have this name
			continue
		case err != nil:
			return err
		}
		if _, err := root.Stat(clusterdir.IdentityName); err == nil {
			return nil
		}
		if stamped, err := storage.IsStamped(directory); err != nil || stamped {
			return err
		}
		return fmt.Errorf("it holds the data of Apache Kafka (%s), which kaas cannot read and has not changed: use an empty directory", name)
	}
	return nil
}
