// Package balancer decides which broker should lead each partition. It is pure: it has no clock, no
// randomness and no state, and the same input always gives the same moves.
//
// It moves as few partitions as possible, since a new leader has to recover the log, and some
// clients find a new leader only at their next metadata refresh. In this order, it
//
//  1. leaves the partitions of live brokers in place, except those whose former broker is back,
//  2. places unassigned partitions, and some of those of brokers that are leaving,
//  3. evens out the brokers, until none has two partitions more than another,
//  4. evens out each topic in the same way, without undoing 3.
//
// Steps 3 and 4 first use partitions that have to move anyway, and then a limited number of others.
// To reach an even cluster, call Plan again after those have moved. Each call gets closer, and none
// undoes the moves of an earlier one.
//
// Pinned partitions take no part in that, and partitions with different eligible brokers are
// balanced separately. If nothing else moves, Plan lets Shed choose moves by load.
package balancer
