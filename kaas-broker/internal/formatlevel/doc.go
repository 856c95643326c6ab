// Package formatlevel raises and lowers a cluster's format level (clusterdir.Level), and makes each
// broker follow it.
//
// The level is stored in cluster.json, which only the active controller replaces. The controller
// then puts the file's epoch into the policy, and a broker that sees it change reads the file again.
// Every step is repeatable and derived from that file, so the next controller finishes a change.
//
// Raising the level:
//
//  1. Every registered broker reports that it supports the level.
//  2. cluster.json gets the new target and ceiling. Earlier releases do not start from here on.
//  3. Every broker is asked again, since one may have started between the first two steps.
//  4. The volume stamps allow journals. An unavailable volume gets its stamp when it is back, and the
//     engine creates no journal there before.
//  5. cluster.json gets the new level, and brokers begin to use it.
//
// Lowering it:
//
//  1. cluster.json gets the new level and target, and keeps its ceiling.
//  2. The policy and the assignment that announce this are durable. Every takeover reads the newest
//     assignment after making its claim, so none binds from here on (Broker.Admit).
//  3. Every broker that is not fenced confirms that it has unbound its partitions.
//  4. The controller takes over each partition that is still bound, or that has a claim which may be
//     a frozen broker's (journals.Unbinder.All).
//  5. All journals are fenced and removed. This needs every volume.
//  6. The volume stamps forbid journals.
//  7. cluster.json gets the new ceiling. Earlier releases start again.
//
// A further level needs a constant in clusterdir, a test of Format.Level where its formats are
// written, and a step in controller.lower that removes them.
package formatlevel
