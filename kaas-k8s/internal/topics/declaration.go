package topics

import (
	"maps"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const cleanupPaused = "kaas.cleanup.paused"

// declarationOf converts a resource to the declaration that the cluster stores.
func declarationOf(o *v1alpha1.KafkaTopic) (assignment.Declaration, error) {
	if err := o.Validate(); err != nil {
		return assignment.Declaration{}, err
	}
	config, err := o.Spec.Overrides()
	d := assignment.Declaration{Name: o.Name, UID: string(o.UID), Partitions: o.Spec.Partitions, Config: config}
	if o.Spec.Replicas != nil {
		d.ReplicationFactor = *o.Spec.Replicas
	}
	return d, err
}

func sameDeclaration(former *assignment.Declaration, d assignment.Declaration) bool {
	return former != nil && former.Name == d.Name && former.UID == d.UID && former.Partitions == d.Partitions &&
		former.ReplicationFactor == d.ReplicationFactor && maps.Equal(former.Config, d.Config)
}

// agree reports whether a topic is what its declaration says. If not, a client has changed it.
func agree(row *assignment.Topic, d assignment.Declaration) bool {
	return (d.Partitions == 0 || int(d.Partitions) == len(row.Partitions)) && sameSettings(row, d)
}

func sameSettings(row *assignment.Topic, d assignment.Declaration) bool {
	return maps.Equal(spelled(row.Config), spelled(row.WithInherited(d.Config)))
}

// apartFromPause returns a locked topic without the kaas.cleanup.paused that a restore has set.
// Reverting that setting would delete the restored records.
func apartFromPause(row *assignment.Topic, d assignment.Declaration) *assignment.Topic {
	if row == nil || !row.Guard.Locked || row.Config[cleanupPaused] != "true" {
		return row
	}
	row = row.Clone()
	delete(row.Config, cleanupPaused)
	if declared, has := d.Config[cleanupPaused]; has {
		row.Config[cleanupPaused] = declared
	}
	return row
}

// spelled normalizes a configuration to the form that resources use. Clients may write lists of
// volumes in other ways.
func spelled(config map[string]string) map[string]string {
	var spec v1alpha1.KafkaTopicSpec
	spec.SetOverrides(config)
	same, err := spec.Overrides()
	if err != nil {
		return config
	}
	return same
}

// setSpec updates a resource to match its topic, in its author's spelling. A partition count that
// the author has left to the cluster stays unset.
func setSpec(o *v1alpha1.KafkaTopic, row *assignment.Topic) {
	if o.Spec.Partitions != 0 {
		o.Spec.Partitions = int32(len(row.Partitions))
	}
	o.Spec.SetOverrides(row.Config)
}
