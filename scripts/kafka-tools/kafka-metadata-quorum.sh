#!/usr/bin/env bash
# shows who decides, and who follows
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

node=0 lag=0
[[ $TARGET != existing ]] || node='[0-9]+' lag='[0-9]+'

does ask describe --status
says '^ClusterId: +[A-Za-z0-9_-]{22}$' "^LeaderId: +$node$" '^LeaderEpoch: +[0-9]+$' "^CurrentVoters: +\[(\{\"id\": )?${node}[]},]" "^MaxFollowerLag: +$lag$"
does ask describe --replication
says "^$node\s+([A-Za-z0-9_-]{22}\s+)?[0-9]+\s+0\s+.*Leader" # Kafka 4 adds the directory ID
