#!/usr/bin/env bash
# prints the first and the last offsets of a topic
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

partitions "$me" 2
writes "$me" 1 2 3
does ask --topic "$me" --time latest
says "^$me:0:[0-3]$" "^$me:1:[0-3]$"
[[ $(awk -F: '{ sum += $3 } END { print sum }' <<<"$said") == 3 ]] || wrong "it is not three records"
does ask --topic "$me" --time earliest
says "^$me:0:0$" "^$me:1:0$"
