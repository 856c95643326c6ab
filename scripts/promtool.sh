#!/usr/bin/env bash
# promtool.sh DIR: puts promtool into DIR unless it is in PATH, out of Debian's package prometheus.
# promtool.sh DIR prometheus: does the same for the server.
# The package is not installed: that would start a Prometheus. Without apt-get it does nothing, and
# the tests that want promtool are skipped.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
mkdir -p "$1"
program=${2:-promtool}
target=$(cd "$1" && pwd)/$program
[[ -x $target ]] || command -v "$program" >/dev/null && exit 0
command -v apt-get >/dev/null || exit 0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
cd "$work"
if ! apt-get download -qq prometheus >/dev/null 2>&1; then
  [[ $(id -u) == 0 ]] && apt-get update -qq && apt-get download -qq prometheus >/dev/null 2>&1 || exit 0
fi
dpkg-deb -x prometheus_*.deb .
mv "usr/bin/$program" "$target"
