#!/usr/bin/env bash
# deletes the first records of a partition
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

writes "$me" 1 2 3 4 5
echo "{\"version\": 1, \"partitions\": [{\"topic\": \"$me\", \"partition\": 0, \"offset\": 3}]}" >"$work/plan"
does ask --offset-json-file "$work/plan"
says "partition: $me-0\s+low_watermark: 3"
does reads "$me" 2
says '^4$' '^5$'
hides '^3$'
