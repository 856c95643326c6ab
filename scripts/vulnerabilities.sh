#!/usr/bin/env bash
# vulnerabilities.sh [required]: runs govulncheck in each library and program. Where its database
# cannot be reached it skips and says so, or with "required" fails.
# TOOLS  the folder with govulncheck (default .cache/bin)
set -uo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
cd "$(dirname "$0")/.." || exit 2
tools=${TOOLS:-$PWD/.cache/bin}
unreachable='fetching vulnerabilit|dial tcp|no such host|proxyconnect|connection refused|Forbidden'
status=0
for module in $(scripts/modules.sh libraries) $(scripts/modules.sh programs); do
  work=off
  [[ ! -e $module/go.work ]] || work=$PWD/$module/go.work
  output=$(cd "$module" && GOWORK=$work timeout 10m "$tools/govulncheck" -tags kubernetes ./... 2>&1) && continue
  if [[ ${1:-} != required ]] && grep -qiE "$unreachable" <<<"$output"; then
    echo "vulnerabilities: skipped, the vulnerability database cannot be reached"
    exit 0
  fi
  printf '%s\n%s\n' "$module:" "$output" >&2
  status=1
done
exit "$status"
