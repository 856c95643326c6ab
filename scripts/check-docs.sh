#!/usr/bin/env bash
# check-docs.sh: tests the tools of the book, and checks links, cited paths, examples and changelogs.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/check-changelogs.sh
export GOWORK=off
(cd tools/docs && go test ./... && go build -o ../../.cache/bin/docs-check ./check)
exec .cache/bin/docs-check
