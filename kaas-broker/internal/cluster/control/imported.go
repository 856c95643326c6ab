package control

import (
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// retireImported removes the files that the assignment replaces. After a failure the next
// controller tries again.
func retireImported(root vfs.Dir, log zerolog.Logger) {
	if err := metastore.RemoveImported(root); err != nil {
		log.Warn().Err(err).Msg("files of an earlier version of kaas could not be removed")
	}
}

// importTopics reads the topics of a cluster directory without an assignment. Only v0.0.1 has any.
func (t *Term) importTopics() ([]*assignment.Topic, error) {
	topics, err := metastore.Import(t.Stores.Cluster.Root(), t.Stores.Data)
	if len(topics) > 0 {
		t.Logger.Warn().Str("cluster_dir", t.Config.ClusterDir).
			Msg("the manifests in the cluster directory's folder topics have no effect any more; apply changes with kaas apply -f")
	}
	return topics, err
}
