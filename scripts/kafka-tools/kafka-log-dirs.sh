#!/usr/bin/env bash
# shows the volumes, and how much room each partition takes
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

writes "$me" hello
does ask --describe --topic-list "$me"
says "\"partition\":\"$me-0\",\"size\":[1-9][0-9]*,\"offsetLag\":0,\"isFuture\":false"
[[ $TARGET == existing ]] || says "\"error\":null,\"logDir\":\"$VOLUME\""
