#!/usr/bin/env bash
# skipped.sh SUITE [PATTERN...]: prints the argument of go test -skip: these patterns, and unless
# FULL is 1 those of the suite in nightly-tests.txt. THIRD chooses among those that take turns.
set -euo pipefail
suite=$1
shift
patterns=("$@")
if [[ ${FULL:-} != 1 ]]; then
  while read -r name pattern third; do
    [[ -z $third || $third != "${THIRD:-$third}" ]] || continue
    [[ $name != "$suite" ]] || patterns+=("$pattern")
  done <"$(dirname "$0")/nightly-tests.txt"
fi
IFS='|'
echo "${patterns[*]:-^\$}"
