#!/usr/bin/env bash
# reads 5,000 records and prints the rate
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

seq 5000 >"$work/lines"
lines() { "$KAAS" produce --bootstrap-server "$BOOTSTRAP" --topic "$me" <"$work/lines"; }

auto_created "$me"
does lines
does ask --topic "$me" --group "$me" --messages 5000 --timeout 20000
says '^start.time, end.time, data.consumed.in.MB' ', 5000, '
