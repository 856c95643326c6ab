#!/usr/bin/env bash
# lint-scripts.sh: runs shellcheck on the shell scripts of scripts, .ci, deploy and rigs, and ruff
# and mypy on the Python of rigs and tools/docs. It installs these linters if they are missing.
# It also runs check-bash.sh.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
# mypy needs the types of the packages that tools/docs imports.
linters=(ruff==0.17.9 mypy==2.5.0 mkdocs==1.6.1 types-Markdown==3.11.4.20261217)
venv=.cache/python-linters

scripts/dependencies.sh git=git shellcheck=shellcheck
printf '%s\n' "${linters[@]}" | scripts/venv.sh "$venv"

# Some scripts have no suffix, and sourced ones have no #! line.
shell=() python=()
while IFS= read -rd '' file; do
  [[ -f $file ]] || continue
  if [[ $file == *.sh ]] || head -n 1 "$file" | grep -qE '^#!.*\b(ba)?sh$'; then
    shell+=("$file")
  elif [[ $file == rigs/*.py || $file == tools/*.py ]]; then
    python+=("$file")
  fi
done < <(git ls-files -z --cached --others --exclude-standard scripts .ci deploy rigs tools/docs kaas-broker/tests/apache)

status=0
scripts/check-bash.sh || status=1
shellcheck --external-sources --source-path SCRIPTDIR "${shell[@]}" || status=1
"$venv/bin/ruff" check --quiet --no-cache "${python[@]}" || status=1
"$venv/bin/ruff" format --quiet --no-cache --diff "${python[@]}" || status=1
"$venv/bin/mypy" --strict --platform linux --no-error-summary --cache-dir "$venv/mypy" "${python[@]}" || status=1
exit "$status"
