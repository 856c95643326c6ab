// Package export reads a Kafka cluster as manifests, and compares it with those in files. It changes
// nothing, and the number of its requests does not depend on the number of users, ACLs and quotas. It
// takes one more for each 5,000 topics, and a few for each broker.
//
// A part is read whole or not at all: applying a user's manifest that lacks the ACLs would delete them.
package export
