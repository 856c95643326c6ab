#!/usr/bin/env bash
# dependencies.sh COMMAND=PACKAGE...: makes sure that each command is there. As root it installs the
# missing Debian packages, else it names them.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
missing=()
for pair in "$@"; do
  command -v "${pair%%=*}" >/dev/null || missing+=("${pair#*=}")
done
((${#missing[@]} == 0)) && exit 0
if [[ $(id -u) == 0 ]] && command -v apt-get >/dev/null; then
  echo "installing ${missing[*]}"
  export DEBIAN_FRONTEND=noninteractive
  # Steps of .ci/run install side by side, and apt-get fails when another one runs.
  exec 9</var/lib/apt
  flock 9
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null 9<&-
  exit 0
fi
echo "missing, please install these packages: ${missing[*]}" >&2
exit 1
