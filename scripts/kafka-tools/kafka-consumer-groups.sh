#!/usr/bin/env bash
# shows the lag of a group, sets its offsets back, deletes it; shows the members and the type of a group
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

writes "$me" 1 2 3 4 5 6 7 8 9 10
does reads "$me" 4 --group "$me"
does ask --list
says "^$me$"
does ask --describe --group "$me"
says "$me +$me +0 +4 +10 +6 "
does ask --describe --group "$me" --state
says ' Empty +0$'
does ask --reset-offsets --group "$me" --topic "$me" --shift-by -2 --execute
says "$me +$me +0 +2"
does ask --delete --group "$me"
says 'was successful'
does ask --list
hides "^$me$"

consumer_protocol || exit 0
does reads "$me" 1 --group "$me-classic"
joins "$me" "$me-live"
does ask --describe --group "$me" --members --verbose
says 'CURRENT-EPOCH +CURRENT-ASSIGNMENT +TARGET-EPOCH +TARGET-ASSIGNMENT' "^$me .* console-consumer +1 +[0-9]+ +$me-live:0 +[0-9]+ +$me-live:0"
does ask --describe --group "$me" --state --verbose
says "^$me .* (uniform|range) +Stable +[0-9]+ +[0-9]+ +1$"
does ask --list --type
says "^$me +Consumer" "^$me-classic +Classic"
does ask --list --type consumer --state stable
says "^$me +Consumer +Stable"
hides "^$me-classic "
said=$(ask --delete --group "$me" 2>&1)
says GroupNotEmptyException
