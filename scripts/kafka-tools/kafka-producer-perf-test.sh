#!/usr/bin/env bash
# writes 20,000 records and prints the rate
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

auto_created "$me"
does kafka_client "$name" --topic "$me" --num-records 20000 --record-size 200 --throughput -1 --producer-props "bootstrap.servers=$BOOTSTRAP" acks=all compression.type=lz4
says '^20000 records sent, .* records/sec'
