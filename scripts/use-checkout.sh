#!/usr/bin/env bash
# use-checkout.sh: makes the Go module of the current directory take the libraries of kaas from this
# checkout, and adds what its code imports. It can be repeated, also after the checkout has moved.
# It writes replace directives, because `go mod tidy` ignores a go.work.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
root=$(cd "$(dirname "$0")/.." && pwd)
if (($# > 0)); then
  sed -n '2,3s/^# //p' "$0" >&2
  exit 2
fi
"$root/scripts/go-version.sh"
export GOWORK=off
prefix=github.com/kaas-rs/kaas
if [[ ! -f $(go env GOMOD) || $(go list -m) == "$prefix"/* ]]; then
  echo "use-checkout.sh: run this in your own module; go mod init NAME creates one" >&2
  exit 2
fi
for module in $("$root/scripts/modules.sh" libraries) kaas-operator; do
  go mod edit -replace "$prefix/$module=$root/$module"
done
go mod tidy
echo "$(go env GOMOD) takes kaas from $root. After you add an import, run: go mod tidy"
