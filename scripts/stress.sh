#!/usr/bin/env bash
# stress.sh: builds the tests of the core modules once, and runs them repeatedly beside busy
# loops, with GOMAXPROCS of 1, 2 and 8 in turn. The output of each failure stays in .cache/stress,
# and cpu.txt there has the user and system seconds of each run of each binary.
# RUNS      how often each binary runs (default 20)
# JOBS      how many binaries run at a time (default: one for each processor)
# LOOPS     the number of busy loops (default: one for each processor)
# NICENESS  the niceness of the busy loops (default 0)
# MODULES   the folders of the modules to test, for example "kaas-storage"
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
cd "$(dirname "$0")/.."
processors=$(getconf _NPROCESSORS_ONLN) runs=${RUNS:-20} out=$PWD/.cache/stress
export out GOGC=${GOGC:-400}

# run_once RUN PACKAGE
run_once() {
  local choices=(8 1 2) name=${2//\//_} TIMEFORMAT="$1 $2 %U %S"
  local log=$out/$name.$1.log
  export GOMAXPROCS=${choices[$1 % 3]}
  cd "$2" || return
  if { time "$out/$name.test" -test.parallel 6 -test.timeout 20m >"$log" 2>&1; } 2>>"$out/cpu.txt"; then
    rm "$log"
  else
    echo "FAIL $2 in run $1 with GOMAXPROCS=$GOMAXPROCS: $log"
    return 1
  fi
}
export -f run_once

rm -rf "$out"
mkdir -p "$out"
read -ra modules <<<"${MODULES:-$(scripts/modules.sh core | xargs)}"
packages=$(scripts/packages.sh of "${modules[@]}")
tested=()
for package in $packages; do
  compgen -G "$package/*_test.go" >/dev/null || continue
  package=${package#./}
  go test -c -vet off -ldflags '-s -w' -o "$out/${package//\//_}.test" "./$package"
  [[ ! -e $out/${package//\//_}.test ]] || tested+=("$package")
done

# Each loop ends with this script, however that ends.
for ((loop = 0; loop < ${LOOPS:-$processors}; loop++)); do
  nice -n "${NICENESS:-0}" bash -c "while kill -0 $$; do :; done" &>/dev/null &
done

for ((run = 1; run <= runs; run++)); do
  printf "$run %s\n" "${tested[@]}"
done | xargs -n 2 -P "${JOBS:-$processors}" bash -c 'run_once "$@"' run_once
echo "${#tested[@]} test binaries passed $runs times"
