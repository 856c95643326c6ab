// Package api answers Kafka requests: one file per API, which opens with the key, the versions and
// where kaas deviates from Apache Kafka: from 3.7 in the versions that it has, and from 4.3 in
// newer ones. Those comments become docs/reference/requests.md, so they are written for users. What
// several APIs share is in a file named for it, such as authorizer.go, claim.go and hold.go.
//
// [New] takes what the handlers work on ([Deps], small interfaces). [Handlers.Table] has a [Route]
// for each API: its handler, and whether it runs on the active controller.
//
// Who the brokers are, and who leads what, comes from a [Cluster] alone. error_codes.go turns the
// Go errors of other packages into Kafka error codes; a handler chooses the code for a request that
// it refuses itself. The package keeps no topics, no partitions and no files; it has the fetch
// sessions.
//
// Life cycle: New, then any number of requests. Handlers are safe for concurrent use and have
// nothing to close. Only a measurement of stored sizes (stored_size.go) may outlive its
// request.
//
// Where a handler runs: what the row's Start does runs on the connection's reader, which reads
// nothing meanwhile; the rest runs on its writer, in request order. Produce appends in Start, so
// that a client with several requests in flight fills one commit. There it waits for nothing but a
// turn to look into compressed records, and for the coordinator at the first batch of a
// transaction. Every other API does all its work when its turn has come.
package api
