package topics

import (
	"crypto/sha256"
	"encoding/hex"

	"k8s.io/apimachinery/pkg/util/validation"
)

// Annotations that users write on resources.
const (
	// TopicIDAnnotation names the data that a topic shall have, by its id. It brings back what was
	// kept when a resource was deleted.
	TopicIDAnnotation = "kaas.rs/topic-id"
	// StartEmptyAnnotation, with "true", makes an empty topic where the data of a known one is
	// missing.
	StartEmptyAnnotation = "kaas.rs/start-empty"
	// MigrateAnnotation names a volume that all partitions of the topic move to.
	MigrateAnnotation = "kaas.rs/migrate-to-volume"
)

// objectName chooses the name of a resource for a topic: the one it had before, the topic's own
// where that is legal for an object, or one made from it; the first that is free.
func objectName(topic, before string, free func(name string) bool) string {
	if before != "" && free(before) {
		return before
	}
	if len(validation.IsDNS1123Subdomain(topic)) == 0 && free(topic) {
		return topic
	}
	sum := sha256.Sum256([]byte(topic))
	return "kaas-topic-" + hex.EncodeToString(sum[:8])
}

// isInternal reports whether Kafka treats a topic of this name as its own (Topic.isInternal).
func isInternal(topic string) bool {
	return topic == "__consumer_offsets" || topic == "__transaction_state"
}
