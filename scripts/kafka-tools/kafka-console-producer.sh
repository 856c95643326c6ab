#!/usr/bin/env bash
# writes lines with keys
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

lines() { printf '%s\n' ada:one bob:two | ask --topic "$me" --property parse.key=true --property key.separator=: "$@"; }

auto_created "$me"
does lines --compression-codec zstd
does reads "$me" 2 --property print.key=true --property key.separator=:
says '^ada:one$' '^bob:two$'
