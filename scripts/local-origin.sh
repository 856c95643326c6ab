#!/usr/bin/env bash
# local-origin.sh DIR: prints, as NAME=VALUE lines, an environment in which the go command gets kaas
# from this clone, for `make pin`. HEAD is the branch main there. DIR is an empty directory.
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
dir=$(cd "$1" && pwd)
cd "$(dirname "$0")/.."
if [[ $(git rev-parse --is-shallow-repository) == true ]]; then
  echo "local-origin.sh: the pinned commits are not in a shallow clone: run git fetch --unshallow" >&2
  exit 1
fi
git init -q --bare --initial-branch main "$dir/origin.git"
git -C "$dir/origin.git" fetch -q "$PWD" HEAD:refs/heads/main 'refs/tags/*:refs/tags/*'

# A module cache of its own keeps unpublished commits and tags out of the user's. Other modules are
# copied from the user's cache where it has them.
cat <<END
GIT_CONFIG_COUNT=1
GIT_CONFIG_KEY_0=url.file://$dir/origin.git.insteadOf
GIT_CONFIG_VALUE_0=https://github.com/kaas-rs/kaas
GOPRIVATE=github.com/kaas-rs/kaas
GOMODCACHE=$dir/modules
GOPROXY=file://$(go env GOMODCACHE)/cache/download,$(go env GOPROXY)
GOFLAGS=$(go env GOFLAGS) -modcacherw
END
