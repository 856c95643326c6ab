// Package balancer decides which broker shall lead which partition. It is pure: it has no clock, no
// randomness and no state, and the same input always gives the same moves.
//
// It moves as little as possible, since the new leader of a partition has to recover its log, and
// some clients find a new leader only when a timer of theirs fires. In this order it
//
//  1. keeps what belongs to a living broker,
//  2. places unassigned partitions, and some of those of brokers that are leaving,
//  3. evens out the brokers, until none has two partitions more than another,
//  4. evens out each topic in the same way, without undoing 3.
//
// Steps 3 and 4 first use what has to move anyway, and then a limited number of other partitions:
// who wants an even cluster calls Plan again when those have moved. Each call comes nearer to it,
// and none takes back what an earlier one did.
//
// Pinned partitions take no part in that, and partitions with different eligible brokers are
// balanced apart. If nothing else moves, Plan lets Shed choose moves by load.
package balancer
