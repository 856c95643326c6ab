#!/usr/bin/env bash
# copies the lines of a file to a topic
# existing cluster: it starts a Connect worker with an open REST port
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"
needs_jar connect-file

printf '%s\n' one two three >"$work/lines"
printf '%s\n' "bootstrap.servers=$BOOTSTRAP" {key,value}.converter=org.apache.kafka.connect.storage.StringConverter plugin.discovery=service_load \
  "offset.storage.file.filename=$work/offsets" "listeners=http://127.0.0.1:$(free_port)" >"$work/worker"
printf '%s\n' name=lines connector.class=FileStreamSource "file=$work/lines" "topic=$me" >"$work/source"
starts tool "$work/worker" "$work/source"
soon reads "$me" 3
says '^one$' '^three$'
