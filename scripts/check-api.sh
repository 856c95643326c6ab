#!/usr/bin/env bash
# check-api.sh [go|names|update]: fails when something that a released commit offered is gone.
#   go      compares the Go API of each library with each commit in releases.txt
#   names   compares flags, settings, variables, routes, metrics, output, chart values and CRDs with api/
#   update  records new names in api/, and prints them with the new Go names; it never accepts a removal
# Without an argument it tests the checker, and then runs go and names.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
export GOWORK=off
tools=$PWD/.cache/api/bin
(cd tools/api && go build -o "$tools/" . tool) || exit
if (($# == 0)); then
  # CI runs these at low priority, where they can take minutes with empty caches.
  (cd tools/api && go test -timeout 30m ./...) || exit
fi
# A release's API never changes and takes minutes to export, so all clones share it.
exec "$tools/api" -apidiff "$tools/apidiff" -cache "${XDG_CACHE_HOME:-$HOME/.cache}/kaas-api" "$@"
