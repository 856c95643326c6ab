#!/usr/bin/env bash
# wants elections, of which none is needed
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

partitions "$me" 2
does ask --election-type preferred --topic "$me" --partition 1
says "Valid replica already elected for partitions .*$me-1"
does ask --election-type unclean --topic "$me" --partition 0
if test_broker "--all-topic-partitions, which may move the leaders of other topics"; then
  # A partition that another script is creating or moving has no leader, which fails the tool.
  soon ask --election-type preferred --all-topic-partitions
fi
refuses ask --election-type preferred --topic "$me" --partition 7
says 'UnknownTopicOrPartitionException'
