// Package fitness tests which brokers lead and which is the active controller while mounts hang, fail
// or are slow, steadily or with a period. The clusters run in virtual time.
package fitness
