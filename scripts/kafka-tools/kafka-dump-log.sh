#!/usr/bin/env bash
# prints the records of a segment file
# existing cluster: it reads the broker's files
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

does "$KAAS" topics create "$me" --bootstrap-server "$BOOTSTRAP" --config segment.ms=1
writes "$me" --header origin=tests hello
writes "$me" later # begins the next segment
file=$(find "$DATA" -path "*$me*" -name '00000000000000000000.*log' | sort | head -n 1)
does tool --files "$file" --print-data-log
says '^(Log s|S)tarting offset: 0$' 'baseOffset: 0 lastOffset: 0 count: 1' 'isvalid: true' 'headerKeys: \[origin\] payload: hello'
