#!/usr/bin/env bash
# check-workflows.sh: fails when a module is not in versions.yaml, which gives each its job, when no
# workflow runs a stage of .ci/run, or when a workflow does not take the newest patch of Go.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
status=0
problem() { echo "$*" >&2 && status=1; }

while read -r file; do
  grep -qE "^  (- )?$(dirname "$file")(:|\$)" versions.yaml || problem "$(dirname "$file"): not in versions.yaml"
done < <(git ls-files '*go.mod' ':!rigs')

in_module='lint unit race fuzz' # see CHECKS in the Makefile
while read -r stage; do
  ! grep -qw "$stage" <<<"$in_module" || continue
  grep -qE "(stages:[a-z ]*|\.ci/run) $stage( |\$)" .github/workflows/* || problem "no workflow runs the stage $stage"
done < <(sed -n 's/^stage_\([a-z]*\)().*/\1/p' .ci/run)

# The go lines name the oldest version that works, which lacks all later security fixes.
wanted="go-version: $(sed -n 's/^go \([0-9]*\.[0-9]*\).*/\1/p' go.work).x"
for workflow in .github/workflows/*; do
  setups=$(grep -c 'actions/setup-go' "$workflow" || true)
  for line in "$wanted" 'check-latest: true'; do
    [[ $(grep -cF "$line" "$workflow") == "$setups" ]] || problem "$workflow: each setup-go needs $line"
  done
done
exit "$status"
