// Package sharepartition is the partition leader's side of share groups (KIP-932): it decides which
// member gets which records, and applies their acknowledgements.
//
// The group's coordinator stores the delivery state (package share). A [Partition] is a copy of it,
// plus the acquisition locks, which exist only in memory. An acknowledgement changes the copy at
// once, and is confirmed when a later write of the whole state is durable. Nothing is rolled back:
// if the coordinator refuses the state epoch, the copy is dropped and the next fetch loads another.
//
// With a dead-letter topic, a record that the group gives up on stays unfinished until its letter is
// durable. The letter is written after that state is, so a lost acknowledgement causes no letter.
//
// The types ranges and selection have the delivery rules, without I/O or a clock.
//
// Locks are taken in the order Partition.reading, Partition.mu, Manager.mu. Only the first is held
// across I/O, so acknowledgements never wait for a read.
package sharepartition
