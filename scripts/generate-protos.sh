#!/usr/bin/env bash
# generate-protos.sh [check]: makes Go files beside each .proto file in the modules' folders named proto. With check it changes nothing and fails when they are stale.
# TOOLS  the folder for the plugins (default .cache/bin at the root of the repository)
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
tools=${TOOLS:-$PWD/.cache/bin}
scripts/dependencies.sh go=golang protoc=protobuf-compiler
[[ -e /usr/include/google/protobuf/duration.proto || $(uname) != Linux ]] || scripts/dependencies.sh google/protobuf=libprotobuf-dev

# plugin MODULE PACKAGE VERSION: installs it unless that version is there.
plugin() {
  local command=$tools/${2##*/}
  go version -m "$command" 2>/dev/null | grep -qF "	$1	$3	" && return
  (cd / && GOBIN=$tools GOWORK=off go install "$1/$2@$3") || exit
}
plugin google.golang.org/protobuf cmd/protoc-gen-go v1.36.12
plugin connectrpc.com/connect cmd/protoc-gen-connect-go v1.21.1

into=$(mktemp -d)
trap 'rm -rf "$into"' EXIT
stale=0
while read -r folder; do
  mkdir -p "$into/$folder"
  sources=()
  while read -r file; do sources+=("${file#"$folder"/}"); done < <(find "$folder" -name '*.proto' | sort)
  # One package for messages and services keeps imports short.
  protoc --plugin="$tools/protoc-gen-go" --plugin="$tools/protoc-gen-connect-go" -I "$folder" \
    --go_out="$into/$folder" --go_opt=paths=source_relative \
    --connect-go_out="$into/$folder" --connect-go_opt=paths=source_relative,package_suffix=,simple=true "${sources[@]}"
  # The compiler's own version differs between systems and changes nothing else.
  find "$into/$folder" -name '*.go' -exec sed -i.original '/^\/\/ .*protoc  *v[0-9.]*$/d' {} +
  while read -r file; do
    cmp -s "$into/$file" "$file" && continue
    if [[ ${1:-} == check ]]; then
      echo "$file is stale, run make generate" >&2
      stale=1
    else
      cp "$into/$file" "$file"
    fi
  done < <(cd "$into" && find "$folder" -name '*.go' | sort)
done < <(git ls-files '*.proto' | sed -n 's#^\(.*/proto\)/.*#\1#p' | sort -u)
exit "$stale"
