#!/usr/bin/env bash
# asks the broker which requests it takes
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

does ask
says '^[^ ]+ \(id: [0-9]+ rack: .*\) -> \($' 'Produce\(0\): [0-9]+ to [0-9]+ \[usable: [0-9]+\]' 'Fetch\(1\): [0-9]+ to [0-9]+ \[usable'
[[ $TARGET == kaas ]] || exit 0

says "^$BOOTSTRAP \(id: 0 rack: null" 'Produce\(0\): 0 to 13' 'Fetch\(1\): 0 to 18' 'Metadata\(3\): 0 to 13' 'CreateAcls\(30\): 0 to 3' \
  'ConsumerGroupHeartbeat\(68\): 0 to 1'
if ((major >= 4)); then
  says 'Produce\(0\): .*usable: 13' 'ShareFetch\(78\): 1 to 2' 'StreamsGroupHeartbeat\(88\): 0 to 1'
else
  says 'Produce\(0\): .*usable: 10'
fi
