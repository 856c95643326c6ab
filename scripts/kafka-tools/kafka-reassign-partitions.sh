#!/usr/bin/env bash
# plans where partitions shall be, carries it out, and sees that it is done; moves them to another volume
# existing cluster: --verify clears the replication throttles of all brokers
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

partitions "$me" 2
echo "{\"version\": 1, \"topics\": [{\"topic\": \"$me\"}]}" >"$work/topics"
does ask --generate --topics-to-move-json-file "$work/topics" --broker-list 0
says 'Proposed partition reassignment configuration'
sed -n '$p' <<<"$said" >"$work/plan"
does ask --execute --reassignment-json-file "$work/plan"
says "Successfully started partition reassignments for $me-0,$me-1"
does ask --verify --reassignment-json-file "$work/plan"
says "Reassignment of partition $me-0 is completed" 'Clearing broker-level throttles' 'Clearing topic-level throttles'
does ask --list
says 'No partition reassignments found'
sed 's/"replicas":\[0\]/"replicas":[7]/g' "$work/plan" >"$work/wrong"
refuses ask --execute --reassignment-json-file "$work/wrong"
says 'Unknown broker id 7'

# A volume is a log directory of the broker that leads a partition.
sed "s|\"log_dirs\":\[\"[^\"]*\"\]|\"log_dirs\":[\"$VOLUME\"]|g" "$work/plan" >"$work/move"
writes "$me" hello
does ask --execute --reassignment-json-file "$work/move"
says 'Successfully started (log directory moves? for|moving log directory to)'
arrived() { ask --verify --reassignment-json-file "$work/move" | grep -c "Reassignment of replica $me-[01]-0 completed successfully" | grep -q 2; }
soon arrived
does kafka kafka-log-dirs --bootstrap-server "$BOOTSTRAP" --describe --topic-list "$me"
says "\"partition\":\"$me-1\"[^]]*\],\"error\":null,\"logDir\":\"$VOLUME\""
does reads "$me" 1
