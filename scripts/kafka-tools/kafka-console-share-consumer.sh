#!/usr/bin/env bash
# releases a record, and gets it again with a higher delivery count
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

queues job
does ask --topic "$me" --group "$me" --max-messages 1 --release
says '^job$'
does ask --topic "$me" --group "$me" --max-messages 1 --formatter-property print.delivery=true
says '^Delivery:[23]\s+job$'

# An added partition is read from its start, although share.auto.offset.reset is latest.
test_broker "an added partition, which needs Kafka 4.4" || exit 0
[[ ${KAAS_TEST_BROKER:-} != apache ]] || exit 0
does ask_with kafka-topics --alter --topic "$me" --partitions 2
writes "$me" --property parse.key=true --property key.separator=: d:added
does ask --topic "$me" --group "$me" --max-messages 1 --formatter-property print.partition=true
says '^Partition:1\s+added$'
