#!/usr/bin/env bash
# modules.sh [SET]: prints the folders of the modules that versions.yaml gives a version, in its order.
#   all        every one (default)
#   libraries  those that other programs import
#   programs   those that are shipped as programs
#   tests      the modules of tests with real clients and clusters
#   units      those with tests that need nothing but Go, the large ones last
#   large      those of them that depend on Kubernetes, gRPC or the AWS SDK, and so take long to compile
#   core       the rest of them
#   portable   the libraries but kaas-k8s, the examples and kaas-log: their tests compile for macOS and Windows
#   affected   those that hold a file named on standard input, and those that require one of them
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
all() {
  sed -n '/^modules:/,/^[^ ]/s/^  \([^:]*\): v.*/\1/p' versions.yaml
}

affected() {
  local file folder module changed=' '
  while read -r file; do
    [[ $file != *.md ]] || continue
    folder=$(dirname "$file")
    until [[ $folder == . || -e $folder/go.mod ]]; do folder=$(dirname "$folder"); done
    changed+="$folder "
  done
  for module in $(all); do
    # go.mod lists indirect requirements, too.
    for folder in "$module" $(sed -n 's#^.*github.com/kaas-rs/kaas/\([^ ]*\) v.*#\1#p' "$module/go.mod"); do
      [[ $changed != *" $folder "* ]] || { echo "$module" && break; }
    done
  done
}

programs='/cmd/|^kaas-operator$' tests='/tests$' large='^kaas-(k8s|operator|s3|telemetry)|/cmd/kaas$'
case ${1:-all} in
  all) all ;;
  libraries) all | grep -Ev "$programs|$tests|/examples/" ;;
  programs) all | grep -E "$programs" ;;
  tests) all | grep -E "$tests" ;;
  core) all | grep -Ev "$tests|$large" ;;
  units) all | grep -Ev "$tests|$large" && all | grep -E "$large" ;;
  large) all | grep -E "$large" ;;
  portable) all | grep -Ev "/cmd/kaas\$|^kaas-k8s\$|^kaas-operator\$|$tests" ;;
  affected) affected ;;
  *)
    sed -n '2,11s/^# //p' "$0" >&2
    exit 2
    ;;
esac
