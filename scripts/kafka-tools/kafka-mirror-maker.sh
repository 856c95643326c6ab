#!/usr/bin/env bash
# copies a topic to another server
# existing cluster: it needs a second cluster
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

writes "$me" 1 2 3
printf '%s\n' "bootstrap.servers=$BOOTSTRAP" "group.id=$me" auto.offset.reset=earliest >"$work/consumer"
echo "bootstrap.servers=$SECURED" >"$work/producer"
starts tool --consumer.config "$work/consumer" --producer.config "$work/producer" --include "$me" --offset.commit.interval.ms 1000
copied() { BOOTSTRAP=$SECURED reads "$me" 3; }
soon copied
says '^1$' '^3$'
