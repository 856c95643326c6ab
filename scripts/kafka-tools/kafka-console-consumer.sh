#!/usr/bin/env bash
# reads records with their keys, and goes on as a member of a group
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

property=--property
((major < 4)) || property=--formatter-property

writes "$me" --property parse.key=true --property key.separator=: ada:one bob:two eve:three
# Without --group the tool makes up a name that has no prefix.
group=()
[[ $TARGET != existing ]] || group=(--group "$me-keys")
does ask --topic "$me" "${group[@]}" --from-beginning --max-messages 3 "$property" print.key=true "$property" print.offset=true
says $'^Offset:0\tada\tone$' $'^Offset:2\teve\tthree$'
does ask --topic "$me" --group "$me" --from-beginning --max-messages 2
says '^two$'
does ask --topic "$me" --group "$me" --max-messages 1
says '^three$'

consumer_protocol || exit 0
writes "$me" four five
does ask --topic "$me" --group "$me" --max-messages 1 --command-property group.protocol=consumer
says '^four$'
does ask --include "$me" --group "$me" --max-messages 1 --command-property group.protocol=consumer --command-property group.remote.assignor=range
says '^five$'
