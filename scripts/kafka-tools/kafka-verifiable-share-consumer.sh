#!/usr/bin/env bash
# fails clearly: kaas has no share groups
# existing cluster: kaas has no share groups
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

[[ $TARGET == kaas ]] || skip "Apache Kafka has share groups"
writes "$me" 1
starts ask --topic "$me" --group-id "$me" --max-messages 1
soon grep 'The cluster does not support the share group protocol' "$work/started"
