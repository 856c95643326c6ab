#!/usr/bin/env bash
# venv.sh LINK <REQUIREMENTS: makes LINK point to a Python environment with these requirements.
# All clones share the environments in ~/.cache/kaas-python, because pip is slow even with its cache.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
link=${1:?usage: venv.sh LINK <REQUIREMENTS}
link=$(dirname "$link")/$(basename "$link") # with a trailing slash, rm would follow the link
if [[ -e $link && ! -L $link && ! -f $link/pyvenv.cfg ]]; then
  echo "venv.sh: $link exists, and is not a Python environment" >&2
  exit 2
fi
requirements=$(cat)
dependencies=$(dirname "$0")/dependencies.sh
"$dependencies" python3=python3
key=$(python3 -c 'import hashlib, sys
print(hashlib.sha256((sys.base_prefix + sys.version + sys.argv[1]).encode()).hexdigest()[:16])' "$requirements")
shared=${XDG_CACHE_HOME:-$HOME/.cache}/kaas-python/$key
[[ $shared == /* ]] || shared=$PWD/$shared

if [[ ! -x $shared/bin/python ]]; then
  python3 -c 'import ensurepip' 2>/dev/null || "$dependencies" no-such-command=python3-venv
  echo "installing the Python packages of $link"
  mkdir -p "${shared%/*}"
  # An environment cannot be renamed, so a link publishes it once it is complete.
  new=$(mktemp -d "$shared.XXXXXX")
  trap 'rm -rf "$new"' EXIT
  python3 -m venv "$new"
  echo "$requirements" >"$new/requirements.txt"
  "$new/bin/pip" install -q --disable-pip-version-check --no-compile -r "$new/requirements.txt"
  trap - EXIT
  ln -sfn "$new" "$shared"
fi
if [[ $(readlink "$link") != "$shared" ]]; then
  mkdir -p "$(dirname "$link")"
  rm -rf "$link"
  ln -s "$shared" "$link"
fi
