// Package formatlevel raises and lowers a cluster's format level (clusterdir.Level), and makes each
// broker follow it.
//
// The level is stored in cluster.json, which only the active controller replaces. The controller
// then puts the file's epoch into the policy, and a broker that sees it change reads the file again.
// Every step is repeatable and derived from that file, so the next controller finishes a change.
//
// # Raising the level
//
//  1. Every registered broker reports that it supports the level.
//  2. cluster.json gets the new target and ceiling. Earlier releases do not start from here on.
//  3. Every broker is asked again, since one may have started between the first two steps.
//  4. The volume stamps allow journals. An unavailable volume gets its stamp when it is back, and the
//     engine creates no journal there before.
//  5. cluster.json gets the new level, and brokers begin to use it. This ends a raise to level 2.
//  6. Every broker that is not fenced confirms that it has applied the level.
//  7. cluster.json loses Format.From, which finalizes group.version and transaction.version. A
//     producer that sees them on one broker can now use the second transaction protocol with all.
//
// # Lowering the level
//
//  1. A downgrade below level 4 is refused while a mirror or one of its topics exists. A safe
//     downgrade below level 3 is refused if groups have settings, topics have settings newer
//     than Kafka 3.7, or a slot's leader reports members of the consumer group protocol.
//  2. cluster.json gets the new level and target, and keeps its ceiling. A broker that reads it
//     stops offering the higher level's protocols, and stops writing its formats.
//  3. The policy and the assignment that announce this are durable. Every takeover reads the newest
//     assignment after making its claim, so none begins at the old level from here on
//     (Broker.Admit).
//  4. Every broker that is not fenced confirms that it has applied the level.
//
// Streams groups with members refuse a safe downgrade below level 5, and an unsafe one waits until
// those have expired. Steps 6 and 7 then turn the groups into classic ones, with their offsets.
//
// Level 4 has nothing to convert. Its lowering waits until deleted mirror topics have no files.
//
// Share groups refuse a safe downgrade below level 4, and an unsafe one deletes them. Steps 6 and 7
// then remove their superseded records and tombstones.
//
// Tiered topics and manifests with remote state refuse a downgrade below level 4, even an unsafe one.
// If the cluster has ever owned a remote store, the controller fences the leaders that have not
// confirmed (journals.Unbinder.FenceTopics), and then reads every manifest again.
//
// Below level 3:
//
//  5. An unsafe downgrade deletes those settings. A safe one waits until any that were added since
//     the first step are deleted. Broker.GuardPolicy keeps a late controller from adding group
//     settings.
//  6. The controller takes over each slot whose highest claim may be a frozen broker's, and hands
//     it back (journals.Unbinder.FenceSlots). Only brokers at the new level can append to slots
//     now.
//  7. Each slot's leader waits until the members of the consumer group protocol have expired, and
//     the commits of the second transaction protocol have their markers. It removes the groups'
//     records, moves the log start past them, and checks its claim
//     (coordinator.Coordinator.RetireDisabledFeatures).
//
// To level 1:
//
//  8. The controller takes over each partition that is still bound, or that has a claim which may
//     be a frozen broker's (journals.Unbinder.All).
//  9. All journals are fenced and removed. This needs every volume.
//  10. The volume stamps forbid journals.
//
// Last, cluster.json gets the new ceiling. Earlier releases start again, and clients are shown the
// lower level.
//
// A further level needs a constant in clusterdir, a test of the level where its features are
// switched on, and a check that refuses a lowering while they are in use, as in mirrors.go.
//
// Most tests of this package need a whole broker. Run them in kaas-broker:
//
//	go test . -run 'Level|Lowering|Rais|Downgrade|Finish'
//
// Longer ones are in tests/simulation and tests/upgrade.
package formatlevel
