// Package topics keeps the topics of a cluster in sync with the KafkaTopic resources of a
// namespace.
//
// A Controller runs beside the active controller, for each of its terms. A view holds the resources
// from the API server, and the assignment holds the cluster's decisions. When either changes for a
// topic, plan compares the two and returns one step, which is executed. That repeats until nothing
// is left to do. plan is a pure function, and the only place that decides what happens to a topic's
// data.
//
// While the API server is unavailable clients make, change and delete topics, and their resources
// follow later. Only automatic creation waits, for the first list of a term (missing.go).
//
// A topic is deleted with its resource only if this process saw the deletion, and KafkaTopic and
// the namespace outlived it (deletion.go). A resource that vanishes in any other way counts as
// lost, and is written again.
//
// A resource takes effect whole, or not at all. A key that it omits never shortens a retention: the
// cluster keeps the value, and the status names it (retention.go).
//
// Annotations and Options.GitWins limit both sides (guard.go). Their restrictions are stored with
// the topic, and the cluster enforces them on clients.
//
// Each team has a reconciler of its own, with its own view, queue and workers. It sees only the
// topics with the team's prefix, and the reconciler of the brokers' namespace sees only the others
// (teams.go).
//
// Concurrency: steps of one topic run one after the other, and those of different topics in
// parallel. The view has a lock of its own, which is never held during a call to the API server or
// the cluster.
package topics
