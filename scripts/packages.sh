#!/usr/bin/env bash
# packages.sh COMMAND: prints Go packages of the workspace as folders, such as ./kaas-codec/batch.
#   of MODULE...          those of these modules, without nested modules
#   holding               those that hold a file named on standard input; for a go.mod, all of its module
#   importing PACKAGE...  these, and those whose code or tests depend on one of them
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
export GOWORK=$PWD/go.work

list() { go list "$@" | sed 's#github.com/kaas-rs/kaas/#./#g'; }

# Each module alone: listing the workspace would download the dependencies of all.
of() {
  local module work
  for module in "$@"; do
    work=off
    [[ ! -e $module/go.work ]] || work=$PWD/$module/go.work
    GOWORK=$work list -C "$module" -e -find ./...
  done
}

# Test data and embedded files belong to the nearest package above them.
holding() {
  local all file
  all=$(list -e -find work)
  while read -r file; do
    case $file in
      kaas-*/go.mod | kaas-*/go.sum) [[ ! -e $file ]] || of "${file%/*}" ;;
      *.md) ;;
      *) until [[ $file == . ]] || grep -xF "./$file" <<<"$all"; do file=$(dirname "$file"); done ;;
    esac
  done | sort -u
}

importing() {
  list -e -test -tags kubernetes -f '{{or .ForTest .ImportPath}} {{join .Deps " "}}' work | awk -v wanted=" $* " '
    $1 !~ /\.test$/ { for (i = 1; i <= NF; i++) if (index(wanted, " " $i " ")) print $1 }' | sort -u
}

case ${1:-} in
  of | holding | importing) "$@" ;;
  *)
    sed -n '2,5s/^# //p' scripts/packages.sh >&2
    exit 2
    ;;
esac
