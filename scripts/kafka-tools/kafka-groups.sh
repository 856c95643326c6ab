#!/usr/bin/env bash
# lists groups of both protocols with their types
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

writes "$me" 1
does reads "$me" 1 --group "$me-classic"
does ask --list
says '^GROUP +TYPE +PROTOCOL' "^$me-classic +Classic +consumer"

consumer_protocol || exit 0
joins "$me" "$me"
does ask --list --group-type consumer
says "^$me +Consumer +consumer"
hides "^$me-classic "
does ask --list --share
hides "^$me"
