#!/usr/bin/env bash
# runs a class of Kafka by its name
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

writes "$me" 1 2 3
does java "${java_options[@]}" org.apache.kafka.tools.GetOffsetShell --bootstrap-server "$BOOTSTRAP" --topic "$me" \
  ${KAAS_COMMAND_CONFIG:+--command-config "$KAAS_COMMAND_CONFIG"}
says "^$me:0:3$"
