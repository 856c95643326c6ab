#!/usr/bin/env bash
# modules.sh [SET]: prints the folders of the modules that versions.yaml gives a version, in its order.
#   all        every one (default)
#   libraries  those that other programs import
#   programs   those that are shipped as programs
#   tests      the modules of tests with real clients and clusters
#   units      all but the tests: their own tests need nothing but Go
#   portable   the libraries but kaas-k8s, the examples and kaas-log: their tests compile for macOS and Windows
set -euo pipefail
cd "$(dirname "$0")/.."
all() {
  sed -n '/^modules:/,/^[^ ]/s/^  \([^:]*\): v.*/\1/p' versions.yaml
}
programs='/cmd/|^kaas-operator$' tests='/tests$'
case ${1:-all} in
  all) all ;;
  libraries) all | grep -Ev "$programs|$tests|/examples/" ;;
  programs) all | grep -E "$programs" ;;
  tests) all | grep -E "$tests" ;;
  units) all | grep -Ev "$tests" ;;
  portable) all | grep -Ev "/cmd/kaas\$|^kaas-k8s\$|^kaas-operator\$|$tests" ;;
  *)
    sed -n '2,8s/^# //p' "$0" >&2
    exit 2
    ;;
esac
