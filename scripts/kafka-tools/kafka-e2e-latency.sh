#!/usr/bin/env bash
# measures how long records take from a producer to a consumer
# existing cluster: it chooses a group name that has no prefix
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

if ((major >= 4)); then
  does ask --topic "$me" --num-records 500 --producer-acks all --record-size 100
else
  does tool "$BOOTSTRAP" "$me" 500 all 100
fi
says '^Avg latency: [0-9.]+ ms' '^Percentiles: 50th = '
