#!/usr/bin/env bash
# test.sh: runs the unit tests of each module. The large modules come last, and are compiled in the
# processor time that the tests of the others leave while they wait for disks and timeouts.
set -euo pipefail
cd "$(dirname "$0")/.."
# The tests report any compile error again. Without the trap, Ctrl-C would not reach this job.
(trap - INT && KAAS_TIMINGS='' exec nice -n 19 scripts/each-module.sh large compile) >/dev/null 2>&1 &
status=0
scripts/each-module.sh units test || status=$?
wait
exit "$status"
