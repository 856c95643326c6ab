#!/usr/bin/env bash
# lists transactions, describes one and its producers, and finds none that hangs
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

if ! test_broker "describe, which needs a transactional ID, and Kafka has no request that deletes one"; then
  writes "$me" 1
  does ask list
  says '^TransactionalId'
  does ask describe-producers --topic "$me" --partition 0
  says '^ProducerId'
  does ask find-hanging --topic "$me"
  hides "$me"
  exit 0
fi

does kafka kafka-producer-perf-test --topic "$me" --num-records 100 --record-size 10 --throughput -1 --transactional-id "$me" --transaction-duration-ms 100 \
  --producer-props "bootstrap.servers=$BOOTSTRAP"
does ask list
says "^$me\s+0\s+[0-9]+\s+CompleteCommit"
does ask describe --transactional-id "$me"
says "^0\s+$me\s+[0-9]+\s+[0-9]+\s+CompleteCommit"
does ask describe-producers --topic "$me" --partition 0
epoch=0
((major < 4)) || epoch='[1-9][0-9]*' # the second transaction protocol raises it with each commit
says "^[0-9]+\s+$epoch\s+"
soon ask find-hanging --broker-id 0 # it fails if another script deletes a topic meanwhile
hides "$me"
