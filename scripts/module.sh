#!/usr/bin/env bash
# module.sh STEP...: runs the steps in the module of the current folder, as a user of that module alone would: without the workspace.
#   vet build test race tidy format lint cross fuzz
# PACKAGES  at the root of the repository, the packages of the workspace for test, race, lint and cross
# TIER      which tests run: quick (the default, but change for race), change, nightly or soak
#           change restricts race to the quick tests of changed packages, and fuzz to a fixed set
# FUZZTIME  how long each fuzz target runs: a count (20000x, the default) or a duration (30s)
# TOOLS     the folder with golangci-lint and gofumpt (default .cache/bin at the root of the repository)
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
root=$(cd "$(dirname "$0")/.." && pwd)
tools=${TOOLS:-$root/.cache/bin}
# An installable program cannot have replace directives. Its own go.work points at the working tree.
if [[ -e go.work ]]; then export GOWORK=$PWD/go.work; else export GOWORK=off; fi
[[ -e go.mod || -n ${PACKAGES:-} ]] || {
  echo "module.sh: no go.mod in $PWD" >&2
  exit 2
}
# The compiler, the linker and the tests are faster with a larger heap.
export GOGC=${GOGC:-400}
sample='' whole='' timeout=20m
case ${TIER:-} in
  change) sample=1 ;;
  nightly | soak) whole=1 timeout=3h ;;
esac

# list_packages sets the array packages. It downloads the module's dependencies.
list_packages() {
  local package
  [[ ! -e go.mod ]] || PACKAGES=$(go list -e -find ./... | sed "s#^$(sed -n 's/^module //p' go.mod)#.#")
  packages=()
  for package in $PACKAGES; do packages+=("$package"); done
}

# path_of PACKAGE prints its folder from the root of the repository, such as /kaas-codec/batch.
path_of() { echo "${PWD#"$root"}${1#.}"; }

# has_unit_tests PACKAGE: the others need real clients, Helm or Kubernetes.
has_unit_tests() {
  case $(path_of "$1")/ in
    /kaas-k8s/tests/topics/ | /kaas-k8s/tests/users/ | /kaas-k8s/tests/teams/) ;;
    /kaas-k8s/tests/* | /kaas-broker/tests/*) return 1 ;;
  esac
}

# with_tags STEP runs it for all packages, and again for those with files behind the build tag
# kubernetes. As a flag of golangci-lint, the tag would get a cache of its own.
with_tags() {
  local package status=0
  list_packages
  "$1" "${packages[@]}" || status=$?
  for package in "${packages[@]}"; do
    grep -qsx '//go:build kubernetes' "$package"/*.go || continue
    GOFLAGS="$(go env GOFLAGS) -tags=kubernetes" "$1" "$package" || status=$?
  done
  return "$status"
}

vet() { go vet "$@"; }
build() { go build -o /dev/null ./...; }

# vet is a step of its own. Within go test it would first analyze every dependency. Many tests wait
# for disks and timeouts, so more of them run than there are cores.
test() {
  local package tested=()
  for package in "$@"; do
    if has_unit_tests "$package"; then tested+=("$package"); fi
  done
  ((${#tested[@]} > 0)) || return 0
  go test -vet off -p "$(($(getconf _NPROCESSORS_ONLN) + 3))" -parallel 6 -timeout "$timeout" "${tested[@]}"
}

# Races need few schedules, and the race detector makes each ten times as slow. It also multiplies
# the size of the heap. A change runs the quick tests of its own packages, or of all if git cannot
# name them.
race() {
  local package tested=() tier=${TIER:-change} changed=all
  # A comment, not a call in each test, so that such a package is not even linked.
  local slow='//testtier:nightly-with-race'
  if [[ -n $sample ]]; then
    tier=quick slow='//testtier:change'
    changed=$("$root/scripts/changed-packages.sh") || changed=all
  fi
  for package in "$@"; do
    [[ $changed == all ]] || grep -qxF "$(path_of "$package")" <<<"$changed" || continue
    if [[ -z $whole ]] && grep -qsx "$slow" "$package"/*_test.go; then continue; fi
    compgen -G "$package/*_test.go" >/dev/null || continue
    if has_unit_tests "$package"; then tested+=("$package"); fi
  done
  ((${#tested[@]} > 0)) || return 0
  local command=(env TIER="$tier" CGO_ENABLED=1 GOGC=200 go test -vet off -p 4 -parallel 4 -timeout "$timeout" -race -short)
  local log crashed
  log=$(mktemp)
  "${command[@]}" "${tested[@]}" | tee "$log" && rm "$log" && return
  crashed=$(detector_crashes "$log")
  rm "$log"
  [[ -n $crashed ]] || return 1
  echo "the race detector has crashed; repeating on one thread:" "$crashed"
  xargs "${command[@]}" -cpu 1 <<<"$crashed"
}

# detector_crashes LOG prints the failed packages if the race detector's own crash is the only
# failure. Two threads that run timers of one synctest bubble can cause that (golang/go#78156).
# A fault in Go code would print a panic instead of SIGSEGV.
detector_crashes() {
  awk '/^(ThreadSanitizer: CHECK failed|SIGSEGV: )/ { crash = 1 }
    /WARNING: DATA RACE|^ *--- FAIL/ { other = 1 }
    /^FAIL\t/ { other = other || !crash; crash = 0; failed = failed $2 "\n" }
    END { if (!other) printf "%s", failed }' "$1"
}

# A program without replace directives can only be tidied at its pinned commits, by make pin.
tidy() { [[ -e go.work ]] || go mod tidy -diff; }
lint() { GOMEMLIMIT=${GOMEMLIMIT:-4GiB} "$tools/golangci-lint" run --config "$root/.golangci.yml" "$@"; }

# Nested modules are looked at in their own turn.
own_files() {
  find . -mindepth 1 -type d -exec [ -e '{}/go.mod' ] ';' -prune -o -name '*.go' -print
}

format() {
  local unformatted
  unformatted=$(own_files | { xargs -r grep -L '^// Code generated .* DO NOT EDIT\.$' || true; } | xargs -r "$tools/gofumpt" -l)
  [[ -z $unformatted ]] && return
  echo "not formatted, run make format:" >&2
  echo "$unformatted" >&2
  return 1
}

# Tests for another system cannot run here, but they must compile there. vet checks their types.
cross() {
  local system
  list_packages
  for system in darwin windows; do
    # vet refuses a package that has no files for the system.
    GOOS=$system go list -e -f '{{if or .GoFiles .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' "${packages[@]}" |
      CGO_ENABLED=0 GOOS=$system xargs go vet
  done
}

# A count, not a duration: when its time is up, the toolchain sometimes reports its own deadline as a failure of the target.
fuzz() {
  local package target
  list_packages
  for package in "${packages[@]}"; do
    # A change fuzzes the parsers that an unauthenticated client reaches.
    [[ -z $sample || $(path_of "$package") =~ ^/kaas-(codec|protocol|auth/scram)$ ]] || continue
    while read -r target; do
      go test -vet off -run '^$' -fuzz "^$target\$" -fuzztime "${FUZZTIME:-20000x}" -fuzzminimizetime 100x -parallel 2 "$package"
    done < <(sed -n 's/^func \(Fuzz[[:alnum:]_]*\)(.*/\1/p' "$package"/*.go)
  done
}

for step in "$@"; do
  case $step in
    vet | build | test | race | lint) with_tags "$step" ;;
    tidy | format | cross | fuzz) "$step" ;;
    *)
      sed -n '2,8s/^# //p' "$0" >&2
      exit 2
      ;;
  esac
done
