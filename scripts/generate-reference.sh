#!/usr/bin/env bash
# generate-reference.sh [check]: writes the generated pages of docs/reference. With check it changes
# nothing and fails when they are stale.
set -euo pipefail
cd "$(dirname "$0")/.."
(cd tools/docs && GOWORK=off go build -o ../../.cache/bin/docs-reference ./reference)
exec .cache/bin/docs-reference ${1:+"-$1"}
