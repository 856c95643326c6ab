// Package adminapi defines the administrative operations that Kafka's protocol lacks, such as
// mirrors, snapshots and the repair of a partition. operations.go lists them, each with the types of
// its request and its response. Package admin executes them.
//
// An operation travels in an Envelope, inside a Kafka request, so it uses the client's listener and
// authentication. A Field only adds to the answer of a real Kafka request.
package adminapi
