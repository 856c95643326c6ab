#!/usr/bin/env bash
# generate-testtier.sh [check]: copies the broker's package testtier into the other modules that have
# slow tests, or with "check" fails if a copy is stale.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
original=kaas-broker/internal/base/testtier/testtier.go
text() { printf '// Code generated from %s. DO NOT EDIT.\n\n' "$original" && cat "$original"; }

for module in kaas-codec kaas-controller kaas-coordinator kaas-k8s/tests kaas-protocol kaas-storage; do
  copy=$module/internal/testtier/testtier.go
  if [[ ${1:-} == check ]]; then
    text | cmp -s - "$copy" || { echo "$copy is stale: run make generate-testtier" >&2 && exit 1; }
  else
    mkdir -p "${copy%/*}" && text >"$copy"
  fi
done
