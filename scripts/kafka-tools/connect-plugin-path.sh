#!/usr/bin/env bash
# lists the connectors that a worker finds
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"
needs_jar connect-file

does tool list --plugin-location "$(ls "$KAFKA_HOME"/libs/connect-file-*.jar)"
says 'org.apache.kafka.connect.file.FileStreamSourceConnector'
