#!/usr/bin/env bash
# check-docs.sh: tests the tools of the book, and checks links, cited paths and examples.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
export GOWORK=off
(cd tools/docs && go test ./... && go build -o ../../.cache/bin/docs-check ./check) || exit
exec .cache/bin/docs-check
