package manifest

import (
	"math"
	"regexp"
	"sync"

	"go.yaml.in/yaml/v3"
)

// The values of apiVersion and kind in manifests.
const (
	APIVersion = "kaas.rs/v1alpha1"
	KindTopic  = "KafkaTopic"
	KindUser   = "KafkaUser"
)

// Strimzi's versions are read like APIVersion, which has every field of their topics and users.
const (
	strimziV1      = "kafka.strimzi.io/v1"
	strimziV1beta2 = "kafka.strimzi.io/v1beta2"
)

// Topic is a manifest of kind KafkaTopic.
type Topic struct {
	Place Place
	// Name is the topic's name for Kafka clients: spec.topicName, or metadata.name without that.
	Name string
	// Partitions is 0 where the manifest leaves the number to the broker.
	Partitions int32
	// Replicas is the replication factor, 0 where the manifest leaves it to the broker.
	Replicas int16
	// Config is the whole configuration of the topic, under Kafka's names. What spec.storage says is
	// a part of it.
	Config map[string]string
}

// topicName matches the names that Kafka's class Topic allows. It also matches "." and "..", which
// are invalid.
var topicName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`) })

// topic reads an object of kind KafkaTopic. The result is only of use when no problem was found.
func (r *reader) topic(object *yaml.Node, fields map[string]*yaml.Node) Topic {
	t := Topic{Place: r.at(object)}
	nameField, name := "metadata.name", r.objectName(fields)
	// A manifest without spec is a topic with the broker's defaults.
	spec := r.fields("spec", fields["spec"], []string{"topicName", "partitions", "replicas", "config", "storage", "readers"})
	if other, has := r.text("spec.topicName", spec["topicName"]); has && other != "" {
		nameField, name = "spec.topicName", other
	}
	switch {
	case name == "":
		r.reportf(object, "metadata.name", "the topic has no name; write metadata: {name: orders}")
	case name == "." || name == ".." || !topicName().MatchString(name):
		r.reportf(object, nameField, "%.260q is not a valid topic name; write 1 to 249 letters, digits, '.', '_' and '-'", name)
	}
	t.Name = name
	t.Partitions = int32(r.count("spec.partitions", spec["partitions"], math.MaxInt32))
	t.Replicas = int16(r.count("spec.replicas", spec["replicas"], math.MaxInt16))
	t.Config = r.config(spec["config"])
	r.skip("spec.readers", spec["readers"])
	r.storage(spec["storage"], t.Config)
	return t
}

// objectName is metadata.name, empty where there is none.
func (r *reader) objectName(fields map[string]*yaml.Node) string {
	metadata, has := fields["metadata"]
	if !has {
		return ""
	}
	name, _ := r.text("metadata.name", r.fields("metadata", metadata, objectFields)["name"])
	return name
}

// objectFields are those of a Kubernetes object's metadata, so that what `kubectl get -o yaml`
// prints can be read.
var objectFields = []string{
	"name", "namespace", "labels", "annotations", "generateName", "generation", "uid", "resourceVersion", "selfLink", "creationTimestamp",
	"deletionTimestamp", "deletionGracePeriodSeconds", "ownerReferences", "finalizers", "managedFields",
}
