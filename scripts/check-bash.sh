#!/usr/bin/env bash
# check-bash.sh: fails unless each bash script either begins with require-bash.sh, or says that it
# runs in bash 3.2 and avoids what is known to fail on a Mac.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."

marker='# This script also runs in bash 3.2, which macOS has.'
status=0

problem() {
  echo "$*" >&2
  status=1
}

is_portable() { grep -qxF "$marker" "$1"; }

# requires_bash FILE: whether its first command sources the check, or a file beside it that does.
requires_bash() {
  local first library
  first=$(awk '!/^(#|set |$)/ { print; exit }' "$1")
  library=$(sed -En 's#^(\.|source) .*/([a-z-]+\.sh)".*#\2#p' <<<"$first")
  [[ $library == require-bash.sh ]] || { [[ -n $library ]] && requires_bash "${1%/*}/$library"; }
}

# code FILE prints a script without its comments.
code() { sed -E 's/(^| )#( .*)?$//' "$1"; }

# forbid FILE REASON PATTERN reports each line of code that matches.
forbid() {
  local number
  for number in $(code "$1" | grep -nE -e "$3" | cut -d: -f1); do
    problem "$1:$number: $2"
  done
}

check_portable() {
  local called
  forbid "$1" 'bash 3.2 lacks this builtin or option' \
    'mapfile|readarray|coproc|(declare|local) -[a-z]*[Aglnu]|wait -[np]|printf -v [^ ]*\[|globstar|lastpipe|inherit_errexit'
  forbid "$1" 'bash 3.2 lacks this syntax' \
    '\$\{[^}]*(,,|\^\^|@[A-Za-z])\}|\[-[0-9]+\]|\[\[ (! )?-v |[|]&|&>>|;;?&|\{[a-z_]+\}[<>]|BASHPID|EPOCH(SECONDS|REALTIME)'
  forbid "$1" 'bash 3.2 ignores a failed subshell despite set -e: add || exit' '^ *\([^(][^|]*\)$'
  forbid "$1" 'macOS lacks this command or option' \
    'sed (-[a-zA-Z]+ )*-[iu] | -printf |grep -[a-zA-Z]*P|(stat -c|date -d|xargs -d|realpath -m) |(^|[ (])(nproc|sha256sum|tac|timeout)[ )]'
  for called in $(code "$1" | grep -oE '[a-z0-9-]+\.sh' | sort -u); do
    [[ ! -x scripts/$called ]] || is_portable "scripts/$called" || problem "$1: it runs $called, which needs a newer bash"
  done
}

while read -r file; do
  [[ $(head -n 1 "$file") == '#!'*bash ]] || continue
  if ! is_portable "$file"; then
    requires_bash "$file" || problem "$file: source scripts/require-bash.sh first, or add the line: $marker"
  elif [[ $file != scripts/check-bash.sh ]]; then # Its patterns would match themselves.
    check_portable "$file"
  fi
done < <(git grep --untracked -lE '^#!.*bash$')
exit "$status"
