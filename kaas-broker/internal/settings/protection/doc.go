// Package protection has one rule: a protection is removed only by an explicit value, never by a
// missing one.
//
// The policy stores the cluster's protections (policy.Protections). A starting broker compares its
// settings with them before it claims or writes anything (Admit). It does not start without the
// cluster's TLS, authentication or ACLs, and it keeps a retention that its settings omit. Only the
// active controller changes the stored record, by these invariants (Update):
//
//   - A protection leaves the record only if kaas.remove.protections names it, and a retention or a
//     listener's setting only if its key is set. So a controller with outdated settings erases nothing.
//   - A protection enters the record only when all live brokers have it. So during a rolling change, in
//     either direction, the record changes once, and a broker that restarts with the old settings joins.
//   - A broker that listens only on loopback exposes nothing. It always starts, and changes no stored
//     protection without that explicit value.
//
// KeptTopicSettings is the same rule for the declarations of topics.
package protection
