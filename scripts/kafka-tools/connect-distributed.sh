#!/usr/bin/env bash
# copies the lines of a file to a topic, with all that the worker knows in topics
# existing cluster: it starts a Connect worker with an open REST port
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"
needs_jar connect-file

printf '%s\n' one two three >"$work/lines"
port=$(free_port)
printf '%s\n' "bootstrap.servers=$BOOTSTRAP" "group.id=$me" {key,value}.converter=org.apache.kafka.connect.storage.StringConverter plugin.discovery=service_load \
  {config,offset,status}.storage.replication.factor=1 "config.storage.topic=$me-config" "offset.storage.topic=$me-offset" "status.storage.topic=$me-status" \
  "listeners=http://127.0.0.1:$port" >"$work/worker"
starts tool "$work/worker"
connector="{\"connector.class\": \"FileStreamSource\", \"file\": \"$work/lines\", \"topic\": \"$me\"}"
soon curl -sSf -X PUT -H 'Content-Type: application/json' -d "$connector" "http://127.0.0.1:$port/connectors/lines/config"
soon reads "$me" 3
says '^one$' '^three$'
