// Package usage enforces the byte limits of teams, declare.TopicLimit.MaxBytes.
//
// Leaders report the [Size] of their limited partitions with their heartbeats. The active controller
// adds them up in a [Table], and sends each prefix's sum to all brokers. There, [Limits] compares it
// with the limit, and refuses writes. Nothing is stored, so the limit is soft: a team overshoots by a
// few heartbeats of traffic, and without bound while there is no active controller.
package usage
