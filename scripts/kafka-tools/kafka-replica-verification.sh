#!/usr/bin/env bash
# reads partitions as a follower does, and finds no replica behind
# existing cluster: it fetches as a broker does, and takes no client properties
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

writes "$me" 1 2 3
starts tool --broker-list "$BOOTSTRAP" --topics-include "$me" --report-interval-ms 500
soon grep "max lag is 0 for partition $me-0 at offset 3 among 1 partitions" "$work/started"
