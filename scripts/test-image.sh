#!/usr/bin/env bash
# test-image.sh: builds the Dockerfile from the sources, and runs the programs of the image.
set -euo pipefail
cd "$(dirname "$0")/.."
commit=$(git rev-parse HEAD)
docker build --build-arg VERSION=devel --build-arg "COMMIT=$commit" --tag kaas:test .
docker run --rm kaas:test --version | grep -F "$commit"
docker run --rm --entrypoint kaas-log kaas:test --help >/dev/null
docker run --rm --entrypoint kaas-operator kaas:test --help >/dev/null
