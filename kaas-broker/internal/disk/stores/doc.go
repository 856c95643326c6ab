// Package stores opens the directories of a broker: the volumes with the topics, and the cluster
// directory with the metadata and the coordinator's slots.
//
// [Open] refuses directories on which data could be lost or mixed up: an unsafe or unmounted file
// system, the data of Apache Kafka, or the directory of another cluster. [Init] marks directories as
// new where Open cannot tell that from a missing mount. While the broker runs,
// [Stores.Volumes] monitors them.
//
// Most tests of this package need a whole broker. Run them in kaas-broker:
//
//	go test . -run 'Director|Open|Mount|Unsafe|Kafka|Volume'
//
// Longer ones are in tests/damage and tests/fullvolume.
package stores
