#!/usr/bin/env bash
# build-static.sh FOLDER [image|archive]: compiles programs that need no other file into FOLDER, an
# absolute path. GOOS and GOARCH choose the platform.
#   image    kaas with the tag kubernetes, kaas-operator, kaas-log and the writable directories (default)
#   archive  kaas and kaas-log
# VERSION, COMMIT  what kaas --version prints
# MANUAL_URL       the default of KAAS_MANUAL_URL
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
out=$1
stamp=github.com/kaas-rs/kaas/kaas-broker/command
flags="-s -w -X $stamp.stampedVersion=${VERSION:-} -X $stamp.stampedCommit=${COMMIT:-}"
flags+=" -X ${stamp%/*}/internal/base/manual.stampedURL=${MANUAL_URL:-}"

# build MODULE PACKAGE [TAG]
build() {
  local work=off
  [[ ! -e $1/go.work ]] || work=$PWD/$1/go.work
  CGO_ENABLED=0 GOWORK=$work go build -C "$1" -trimpath -tags "${3:-}" -ldflags "$flags" -o "$out/" "$2"
}

case ${2:-image} in
  image)
    build kaas-broker/cmd/kaas . kubernetes
    build kaas-operator ./cmd/kaas-operator
    # A named volume gets the owner of the directory that it is mounted on.
    mkdir -p "$out"/writable/{tmp/{kafka-logs,kraft-combined-logs},var/lib/kafka/data,bitnami/kafka/data}
    chmod -R 775 "$out/writable"
    chmod 1777 "$out/writable/tmp"
    ;;
  archive) build kaas-broker/cmd/kaas . ;;
  *)
    echo "build-static.sh: choose image or archive, not $2" >&2
    exit 2
    ;;
esac
build kaas-storage/cmd/kaas-log .
