package config

import "strings"

// Usage returns the text of --help.
func Usage() string {
	var text strings.Builder
	text.WriteString(usageHead)
	// The help omits the optional value of a boolean flag.
	const switchValue = "[=true|false]"
	text.WriteString(strings.ReplaceAll(newFlagSet().FlagUsages(), switchValue, strings.Repeat(" ", len(switchValue))))
	text.WriteString(usageTail)
	return text.String()
}

const usageHead = `kaas is a Kafka broker. Any Kafka client can talk to it.

Usage: kaas [flags]
       kaas produce --topic NAME [VALUE...]    write records
       kaas consume --topic NAME               print records
       kaas status                             show brokers, controller, volumes and problems
       kaas doctor                             check a cluster for production, or write a bug report
       kaas drill                              test whether a live cluster loses anything when a broker fails
       kaas brokers                            list, drain, undrain and unregister brokers
       kaas topics                             list, describe, create, alter, delete and restore topics; delete records
       kaas groups                             list consumer groups, show their lag, reset offsets, delete them
       kaas transactions                       list, describe and abort transactions
       kaas config                             show and change settings of brokers and topics
       kaas clients                            list and close the connections of clients
       kaas users                              manage users and passwords
       kaas acls                               list, create and delete ACLs
       kaas quotas                             list, set and delete client quotas
       kaas mirror                             copy another cluster at the same offsets, and take over from it
       kaas apply -f FILE                      make topics, users and settings what manifests say
       kaas export                             print topics, users, ACLs, quotas and settings as manifests
       kaas diff -f FILE                       show how a cluster differs from manifests
       kaas volumes                            show volumes, and move topics between them
       kaas snapshots                          create, list, verify, restore and delete snapshots for backups
       kaas backups                            back up the cluster with restic
       kaas format-level                       show the format level
       kaas init --data-dir DIR                mark directories as those of a new cluster
       kaas move-cluster-dir FROM TO           move the cluster directory
       kaas repair-partition TOPIC PARTITION   repair a damaged partition
       kaas repair-volumes --data-dir DIR      make restored volumes agree
       kaas rotate-keys --data-dir DIR         replace the cluster's keys after a backup has leaked
       kaas free-space --data-dir DIR          delete a topic or snapshot from a volume without free space
       kaas check-storage DIR|URL              test a volume or a remote store
       kaas completion SHELL                   print the completion script for a shell
       kaas version                            print the version

Each command has its own help, as in kaas produce --help.

Try it, in memory, gone when it stops; the other commands in a second terminal:
  kaas
  kaas produce --topic greetings hello
  kaas consume --topic greetings --from-beginning

Keep what is written:
  kaas --data-dir /var/lib/kaas

Spread topics over several volumes; each is a name and a path, with labels that topics can ask for:
  kaas --data-dir /var/lib/kaas --log-dirs bulk=/vols/bulk,fast=/vols/fast:class=premium:reserved

Let other machines in (they connect to the advertised address, so name one that they can reach):
  kaas --data-dir /var/lib/kaas --listeners PLAINTEXT://0.0.0.0:9092 \
       --advertised-listeners PLAINTEXT://broker.example.com:9092

Be one of several brokers that share a directory, each with a number of its own:
  kaas --data-dir /mnt/shared/kaas --node-id 1 --listeners PLAINTEXT://0.0.0.0:9092 \
       --advertised-listeners PLAINTEXT://host1:9092

Use the configuration of a Kafka broker, with one property changed:
  kaas --config server.properties --override num.partitions=6

Flags:
`

const usageTail = `
Properties carry Kafka's names. Every one of them is also a variable: message.max.bytes is KAAS_MESSAGE_MAX_BYTES, and
KAAS_DATA_DIR, KAAS_LOG_DIRS, KAAS_CLUSTER_DIR, KAAS_CLUSTER_NODE_ID (for --node-id), KAAS_LISTENERS,
KAAS_ADVERTISED_LISTENERS, KAAS_PEER_LISTENER, KAAS_HEALTH_ADDR, KAAS_LOG_LEVEL, KAAS_LOG_FORMAT,
KAAS_REMOTE_STORAGE_URL and KAAS_CONFIG stand for the flags.
The container image also follows KAFKA_* and KAFKA_CFG_*, as the images of Kafka do.
Durations and sizes take units: log.retention.ms=7d, log.segment.bytes=256MiB.
Flags win over variables, variables over the file.
Properties that mean nothing here are ignored with a warning; a name that Kafka does not know is an error.
`
