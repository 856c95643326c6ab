// Package topics keeps the topics of a cluster and the KafkaTopic resources of a namespace the
// same.
//
// A Controller runs beside the broker that is the cluster's controller, for each of its terms. What
// is read from the API server is in a view, what the cluster has decided is in the assignment. For
// each topic that either of them says something new about, plan compares the two and names one
// step, which is executed; so on until there is nothing left to do. plan is a pure function: what
// happens to whose data is decided there and nowhere else.
//
// While the API server is unavailable clients make, change and delete topics, and their resources
// follow later. Only automatic creation waits, for the first list of a term (missing.go).
//
// A topic is deleted with its resource only if this process saw the deletion, and KafkaTopic and
// the namespace outlived it (deletion.go). Everything else that makes a resource vanish is taken
// for a loss, and the resource is written again.
//
// Annotations and Options.GitWins limit both sides (guard.go). What they ask for is stored with the
// topic, and the cluster refuses clients by that.
//
// Each team has a reconciler of its own, with its own view, queue and workers. It sees only the
// topics with the team's prefix, and that of the brokers' namespace only the others (teams.go).
//
// Concurrency: steps of one topic run one after the other, those of several side by side. The view
// has a lock of its own, which is never held during a call to the API server or the cluster.
package topics
