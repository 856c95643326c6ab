#!/usr/bin/env bash
# changed-packages.sh: prints the folders whose Go files or test data a change touches, such as
# /kaas-codec/batch. It fails if it cannot tell, as in a shallow clone.
# BASE  the branch or commit that the change is compared with (default: origin/main, else main)
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."

changed() { git diff --name-only --no-renames "$base" && git ls-files --others --exclude-standard; }

base=$(git merge-base "${BASE:-$(git rev-parse --quiet --verify origin/main || echo main)}" HEAD)
# On main itself, the change is the last push. Each push ends with one pin.
if [[ -z ${BASE:-} && -z $(changed) ]]; then
  base=$(git log -1 --format=%H --grep='^build: pin sibling modules' HEAD~)
  [[ -n $base ]] || exit 1
fi
changed | sed -En -e 's#^(.*)/testdata/.*#/\1#p' -e t -e 's#^(.*)/[^/]*\.go$#/\1#p' | sort -u
