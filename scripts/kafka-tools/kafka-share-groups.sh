#!/usr/bin/env bash
# lists nothing, and fails clearly to describe a group: kaas has no share groups
# existing cluster: kaas has no share groups
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

[[ $TARGET == kaas ]] || skip "Apache Kafka has share groups"
writes "$me" 1
does reads "$me" 1 --group "$me"
does ask --list
hides "$me"
said=$(ask --describe --group "$me" 2>&1)
echo "$said"
says 'does not support SHARE_GROUP_DESCRIBE'
