#!/usr/bin/env bash
# each-module.sh SET STEP...: runs the steps of module.sh in each module of a set of modules.sh, all of them even after a failure.
# MODULES  restricts the set to these folders
set -uo pipefail
scripts=$(cd "$(dirname "$0")" && pwd)
set=$1
shift
failed=()
for module in ${MODULES:-}; do
  grep -qxF "$module" <<<"$("$scripts/modules.sh" all)" && continue
  echo "MODULES: $module is not a module; choose from: $("$scripts/modules.sh" all | xargs)" >&2
  exit 2
done
for module in $("$scripts/modules.sh" "$set"); do
  [[ -z ${MODULES:-} || " $MODULES " == *" $module "* ]] || continue
  for step in "$@"; do
    (cd "$scripts/../$module" && "$scripts/timed.sh" "$step $module" "$scripts/module.sh" "$step") || failed+=("$step $module")
  done
done
((${#failed[@]} == 0)) && exit 0
printf 'failed: %s\n' "${failed[@]}" >&2
exit 1
