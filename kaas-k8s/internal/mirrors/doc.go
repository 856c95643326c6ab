// Package mirrors applies the KafkaMirror resources of a namespace, on the active controller.
//
// It polls, because a mirror's status and its Secret change without a change of the resource, and a
// namespace has few mirrors. The cluster remembers the last declaration, so a repeat changes nothing.
//
// A mirror is paused when a list lacks its resource. That loses nothing, so unlike the deletion of a
// KafkaTopic it needs no check that it was meant. A failed list changes nothing.
package mirrors
