#!/usr/bin/env bash
# reads the metrics of a producer that writes to the server
# existing cluster: it opens a JMX port, and tests the client rather than the cluster
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

port=$(free_port)
JVM_FLAGS="-Dcom.sun.management.jmxremote.port=$port -Dcom.sun.management.jmxremote.rmi.port=$port -Dcom.sun.management.jmxremote.authenticate=false
  -Dcom.sun.management.jmxremote.ssl=false -Djava.rmi.server.hostname=127.0.0.1" \
  starts kafka kafka-producer-perf-test --topic "$me" --num-records 100000 --record-size 10 --throughput 100 --producer-props "bootstrap.servers=$BOOTSTRAP" client.id=watched
soon reads "$me" 100 >/dev/null
does tool --jmx-url "service:jmx:rmi:///jndi/rmi://127.0.0.1:$port/jmxrmi" --object-name 'kafka.producer:type=producer-metrics,client-id=watched' \
  --attributes record-send-total --one-time --report-format properties
says 'record-send-total=[1-9]'
