#!/usr/bin/env bash
# lists and describes a streams group, resets its offsets, and deletes it with its internal topics
# existing cluster: its member connects only to a single broker without authentication
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

writes "$me" 1 2 3
does reads "$me" 3 --group "$me" # the streams group inherits this offset
starts java "${java_options[@]}" "$here/StreamsMember.java" "$BOOTSTRAP" "$me" "$work/stop"
soon grep -x assigned "$work/started"
does ask --list --state
says "^$me +Stable"
does ask --describe --group "$me" --members
says "^$me +member +process +client +ACTIVE: 0:\[0\]"
does ask --describe --group "$me" --verbose
says "^$me +$me +0 +3 +[-0-9]+ +3 +0"

touch "$work/stop"
soon grep -x left "$work/started"
does ask --reset-offsets --group "$me" --all-input-topics --to-earliest --execute
says "^$me +$me +0 +0"
does ask --delete --group "$me" --delete-all-internal-topics
says "Deletion of requested streams groups .* was successful"
does "$KAAS" topics list --bootstrap-server "$BOOTSTRAP"
hides "$me-store-changelog"
