// Package volumes opens and monitors the volumes that topics are stored on (Kafka's log directories).
// Each has its own monitor, so one that is missing, full or hangs does not affect the others.
package volumes
