#!/usr/bin/env bash
# generate-reference.sh [check]: writes the generated pages of docs/reference. With check it changes
# nothing and fails when they are stale.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
(cd tools/docs && GOWORK=off go build -o ../../.cache/bin/docs-reference ./reference) || exit
exec .cache/bin/docs-reference ${1:+"-$1"}
