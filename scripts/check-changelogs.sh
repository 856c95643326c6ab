#!/usr/bin/env bash
# check-changelogs.sh: fails if the section of a release in a CHANGELOG.md has changed since the last
# commit to releases.txt. Link targets may change, because pages move.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
base=$(git log -1 --format=%H -- releases.txt)
versions=$(git show "$base:releases.txt" | awk '/^[0-9a-f]/ { print $2 }')

# section VERSION prints that section of the changelog on standard input.
section() { awk -v version="$1" '/^## / { inside = $2 == version } inside && NF { gsub(/\]\([^)]*\)/, "]"); print }'; }

status=0
for file in $(git ls-tree -r --name-only "$base" | grep 'CHANGELOG\.md$'); do
  for version in $versions; do
    if ! diff <(git show "$base:$file" | section "$version") <(section "$version" <"$file") >&2; then
      echo "$file: $version is released; put new entries under the heading of the next version" >&2
      status=1
    fi
  done
done
exit "$status"
