#!/usr/bin/env bash
# each-module.sh SET STEP...: runs the steps of module.sh in each module of a set of modules.sh, all of them even after a failure.
# MODULES  restricts the set to these folders
# JOBS     how many modules run at once (default 1); above 1, a module's output appears when it ends
set -uo pipefail
scripts=$(cd "$(dirname "$0")" && pwd)
set=$1
shift
for module in ${MODULES:-}; do
  grep -qxF "$module" <<<"$("$scripts/modules.sh" all)" && continue
  echo "MODULES: $module is not a module; choose from: $("$scripts/modules.sh" all | xargs)" >&2
  exit 2
done
modules=()
for module in $("$scripts/modules.sh" "$set"); do
  [[ -n ${MODULES:-} && " $MODULES " != *" $module "* ]] || modules+=("$module")
done

work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT

# run MODULE STEP...
run() {
  local module=$1 step
  for step in "${@:2}"; do
    (cd "$scripts/../$module" && "$scripts/timed.sh" "$step $module" "$scripts/module.sh" "$step") ||
      echo "failed: $step $module" >>"$work/failed"
  done
}

for module in "${modules[@]}"; do
  if ((${JOBS:-1} == 1 || ${#modules[@]} == 1)); then
    run "$module" "$@"
    continue
  fi
  # Concurrent go commands would each compile the dependencies that they share. The tests report
  # any compile error again.
  [[ $1 != test ]] || (cd "$scripts/../$module" && "$scripts/module.sh" compile) >/dev/null 2>&1
  while (($(jobs -rp | wc -l) >= JOBS)); do sleep 0.2; done # bash 3 has no wait -n
  # Without the trap, Ctrl-C would not reach the job.
  (trap - INT && output=$(run "$module" "$@" 2>&1) && echo "$output") &
done
wait
[[ -e $work/failed ]] || exit 0
cat "$work/failed" >&2
exit 1
