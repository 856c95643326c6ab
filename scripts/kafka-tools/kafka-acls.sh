#!/usr/bin/env bash
# lets a user write to topics, lists that, takes it back; the user notices
# existing cluster: it changes ACLs
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

ask() { tool --bootstrap-server "$SECURED" "$@"; }

does kafka kafka-configs --bootstrap-server "$SECURED" --alter --entity-type users --entity-name "$me" --add-config 'SCRAM-SHA-256=[password=secret]'
cat >"$work/login" <<CONFIG
security.protocol=SASL_PLAINTEXT
sasl.mechanism=SCRAM-SHA-256
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="$me" password="secret";
CONFIG
writes() { "$KAAS" produce --bootstrap-server "$LOGIN" --command-config "$work/login" --timeout 10s --topic "$me-orders" "$@"; }

refuses writes one
does ask --add --allow-principal "User:$me" --operation Write --operation Create --topic "$me" --resource-pattern-type prefixed
says "principal=User:$me, host=\*, operation=WRITE, permissionType=ALLOW"
soon writes two
does ask --list --principal "User:$me"
says "ResourcePattern\(resourceType=TOPIC, name=$me, patternType=PREFIXED\)" 'operation=CREATE'
does ask --add --deny-principal "User:$me" --operation Write --topic "$me-orders"
soon eval '! writes three'
does ask --remove --force --topic "$me-orders"
soon writes four
does ask --remove --force --topic "$me" --resource-pattern-type prefixed
does ask --list --principal "User:$me"
hides 'operation='
