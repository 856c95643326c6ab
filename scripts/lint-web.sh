#!/usr/bin/env bash
# lint-web.sh [--write]: checks the status page's JavaScript with tsc, by its JSDoc types, and lints
# its JavaScript and CSS with Biome. --write formats them first. It installs both if they are missing.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
linters=(typescript@7.1.2 @biomejs/biome@2.6.13)
prefix=$PWD/.cache/web-linters

scripts/dependencies.sh node=nodejs npm=npm
if [[ $(cat "$prefix/.complete" 2>/dev/null) != "${linters[*]}" ]]; then
  rm -rf "$prefix" && mkdir -p "$prefix"
  npm install --prefix "$prefix" --silent --no-audit --no-fund --no-package-lock --ignore-scripts "${linters[@]}"
  echo "${linters[*]}" >"$prefix/.complete"
fi

cd kaas-broker/internal/status/statuspage
status=0
"$prefix/node_modules/.bin/biome" check --error-on-warnings "$@" assets || status=1
"$prefix/node_modules/.bin/tsc" --project jsconfig.json || status=1
exit "$status"
