#!/usr/bin/env bash
# makes a topic, describes it, adds partitions, deletes it
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

does ask --create --topic "$me" --partitions 2 --config retention.ms=3600000
says "Created topic $me"
refuses ask --create --topic "$me"
says TopicExistsException
does ask --alter --topic "$me" --partitions 4
does ask --describe --topic "$me"
says 'PartitionCount: 4' 'retention.ms=3600000' 'Partition: 3\s+Leader: [0-9]+\s+Replicas: [0-9,]+\s+Isr: [0-9]'
[[ $TARGET == existing ]] || says 'Partition: 3\s+Leader: 0\s+Replicas: 0\s+Isr: 0'
does ask --delete --topic "$me"
does ask --list
hides "^$me$"
