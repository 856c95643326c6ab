#!/usr/bin/env bash
# reads records as a member of a group and tells of each commit
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

# verify GROUP ARGUMENT...
verify() {
  does ask --topic "$me" --group-id "$1" --max-messages 5 --reset-policy earliest "${@:2}"
  says '"name":"partitions_assigned"' '"count":5' '"name":"offsets_committed".*"success":true' '"name":"shutdown_complete"'
}

writes "$me" 1 2 3 4 5
verify "$me"
consumer_protocol || exit 0
verify "$me-consumer" --group-protocol consumer --group-remote-assignor uniform
does ask_with kafka-groups --list
says "^$me +Classic" "^$me-consumer +Consumer"
