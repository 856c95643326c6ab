#!/usr/bin/env bash
# test-image.sh: builds the image from the Dockerfile and with `make image`, each with and without
# BuildKit, and runs its programs.
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
cd "$(dirname "$0")/.."
commit=$(git rev-parse HEAD)

check() {
  docker run --rm kaas:test --version | grep -F "$commit"
  docker run --rm --entrypoint kaas-log kaas:test --help >/dev/null
  docker run --rm --entrypoint kaas-operator kaas:test --help >/dev/null
  docker rmi kaas:test >/dev/null
}

for buildkit in 1 0; do
  export DOCKER_BUILDKIT=$buildkit
  docker build --build-arg VERSION=devel --build-arg "COMMIT=$commit" --tag kaas:test .
  check
  IMAGE=kaas:test LOAD='' VERSION=devel COMMIT=$commit scripts/image.sh
  check
done
