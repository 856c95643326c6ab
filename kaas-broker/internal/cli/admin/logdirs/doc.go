// Package logdirs asks the brokers of a kaas about their volumes, which are Kafka's log
// directories, and has them move partitions between these: the requests behind `kaas volumes`. It
// goes through Kafka's admin API (DescribeLogDirs, AlterReplicaLogDirs, DescribeConfigs), so that
// it works wherever a client does.
package logdirs
