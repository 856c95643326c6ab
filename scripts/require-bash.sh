# shellcheck shell=bash
# A script sources this first, with the oldest version of bash that it works in, such as 4.4.
# scripts/check-bash.sh makes sure of that.
if ((BASH_VERSINFO[0] < ${1%.*} || (BASH_VERSINFO[0] == ${1%.*} && BASH_VERSINFO[1] < ${1#*.}))); then
  echo "$0 needs bash $1 or newer, and this is bash ${BASH_VERSINFO[0]}.${BASH_VERSINFO[1]}." \
    "Put a newer one first in PATH; on a Mac, brew install bash does that." >&2
  exit 2
fi
