#!/usr/bin/env bash
# check-docs.sh: tests the tools of the book, and checks links, cited paths and examples.
set -euo pipefail
cd "$(dirname "$0")/.."
export GOWORK=off
(cd tools/docs && go test ./... && go build -o ../../.cache/bin/docs-check ./check)
exec .cache/bin/docs-check
