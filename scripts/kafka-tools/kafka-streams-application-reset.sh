#!/usr/bin/env bash
# sets an application of Kafka Streams back to its beginning, and deletes its own topics
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

writes "$me" 1 2 3
writes "$me-store-changelog" x
does reads "$me" 3 --group "$me"
does ask --application-id "$me" --input-topics "$me" --force
says "Topic: $me Partition: 0 Offset: 0" "$me-store-changelog"
does ask_with kafka-consumer-groups --describe --group "$me"
says "$me +$me +0 +0 +3 +3 "
does ask_with kafka-topics --list
hides "^$me-store-changelog$"
