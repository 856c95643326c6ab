#!/usr/bin/env bash
# asks clients for metrics under a name, shows and changes that, forgets it
# existing cluster: a subscription applies to all clients of the cluster
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

does ask --alter --name "$me" --metrics org.apache.kafka.producer. --interval 30000 --match client_software_name=apache-kafka-java
does ask --list
says "^$me$"
does ask --alter --name "$me" --interval 60000
does ask --describe --name "$me"
says 'interval.ms=60000' 'metrics=org.apache.kafka.producer.' 'match=client_software_name=apache-kafka-java'
does ask --delete --name "$me"
does ask --list
hides "^$me$"
