#!/usr/bin/env bash
# each-module.sh SET STEP...: runs the steps of module.sh for each module of a set of modules.sh,
# all of them even after a failure.
# MODULES  restricts the set to these folders
# GOWORK   off checks each module alone, without the workspace
set -uo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.." || exit 2
scripts=$PWD/scripts set=$1
shift
for module in ${MODULES:-}; do
  grep -qxF "$module" <<<"$(scripts/modules.sh all)" && continue
  echo "MODULES: $module is not a module; choose from: $(scripts/modules.sh all | xargs)" >&2
  exit 2
done
modules=()
for module in $(scripts/modules.sh "$set"); do
  [[ -n ${MODULES:-} && " $MODULES " != *" $module "* ]] || modules+=("$module")
done
((${#modules[@]} > 0)) || exit 0

# of_tier copies a list of packages. The quick tier omits those with the comment //testtier:change,
# because a test that skips itself must still be compiled and linked.
of_tier() {
  local package
  while read -r package; do
    [[ ${TIER:-quick} == quick ]] && grep -qsx '//testtier:change' "$package"/*_test.go || echo "$package"
  done
}

failed=()
for step in "$@"; do
  # One run in the workspace compiles and analyzes shared dependencies once, not for each module.
  if [[ ${GOWORK:-} != off && $step =~ ^(test|race|lint|cross)$ ]]; then
    packages=$(scripts/packages.sh of "${modules[@]}") || exit 2
    [[ $step != test ]] || packages=$(of_tier <<<"$packages")
    PACKAGES=$packages scripts/timed.sh "$step ${#modules[@]} modules" scripts/module.sh "$step" || failed+=("$step")
    continue
  fi
  for module in "${modules[@]}"; do
    (cd "$module" && "$scripts/timed.sh" "$step $module" "$scripts/module.sh" "$step") || failed+=("$step $module")
  done
done
((${#failed[@]} > 0)) || exit 0
printf 'failed: %s\n' "${failed[@]}" >&2
exit 1
