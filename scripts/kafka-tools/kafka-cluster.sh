#!/usr/bin/env bash
# prints the id of the cluster, and unregisters no broker that is not there
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

does kafka_client "$name" cluster-id --bootstrap-server "$BOOTSTRAP"
says '^Cluster ID: [A-Za-z0-9_-]{22}$'
if ((major >= 4)); then
  does kafka_client "$name" list-endpoints --bootstrap-server "$BOOTSTRAP"
  says '^ID +HOST +PORT' '^[0-9]+ .* unfenced +broker'
fi
test_broker "unregister, which removes a broker" || exit 0
refuses tool unregister --bootstrap-server "$BOOTSTRAP" --id 77
says 'BrokerIdNotRegisteredException'
