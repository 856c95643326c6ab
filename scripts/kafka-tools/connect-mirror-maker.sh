#!/usr/bin/env bash
# copies a topic under the name of the cluster that it comes from
# existing cluster: it creates internal topics whose names have no prefix
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"
needs_jar connect-mirror

writes "$me" 1 2 3
printf '%s\n' clusters=here,there "here.bootstrap.servers=$BOOTSTRAP" "there.bootstrap.servers=$BOOTSTRAP" 'here->there.enabled=true' \
  "here->there.topics=$me" here-\>there.emit.{heartbeats,checkpoints}.enabled=false replication.factor=1 \
  {config,offset,status}.storage.replication.factor=1 {checkpoints,heartbeats,offset-syncs}.topic.replication.factor=1 \
  dedicated.mode.enable.internal.rest=false >"$work/config"
starts tool "$work/config"
soon reads "here.$me" 3
says '^1$' '^3$'
