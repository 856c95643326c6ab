// Package drill is kaas drill: it runs clients against a live cluster of any Kafka, and has package
// ledger compare the responses that they got with the logs. Run injects faults meanwhile, and Watch
// is the canary without them.
//
// Invariants:
//
//   - Only a response is evidence. A write or a commit with an unknown outcome may be stored or not,
//     and a log that cannot be read gives no verdict, unless its broker reports it as damaged.
//   - The clients never stop for a check. A check takes the history first and reads the logs
//     afterwards, so the logs must hold all of that history, and may hold more.
//   - Every topic, group and transactional id begins with the session's random name, and the cleanup
//     deletes only the names that the session has made itself.
//   - A fault that has begun is completed, also after an interrupt, so no broker stays frozen or drained.
package drill
