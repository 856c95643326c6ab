#!/usr/bin/env bash
# lint-rigs.sh: checks the formatting of the Go code in rigs, and lints it. `make tools` builds the
# linters, and TOOLS names their folder (default .cache/bin).
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
root=$(cd "$(dirname "$0")/.." && pwd)
# The rigs run on Linux only.
export GOOS=linux
status=0
for file in "$root"/rigs/*/go.mod; do
  for step in format lint tidy; do
    (cd "$(dirname "$file")" && "$root/scripts/module.sh" "$step") || status=1
  done
done
# The modules in mods only pin other projects. Linting their short main packages would compile
# all of those.
for file in "$root"/rigs/k8s-rig/mods/*/main.go; do
  (cd "$(dirname "$file")" && "$root/scripts/module.sh" format) || status=1
done
exit "$status"
