#!/usr/bin/env bash
# prepares a directory as provisioning scripts do, on which kaas then starts with the same file
# existing cluster: it starts a broker
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

BOOTSTRAP=127.0.0.1:$(free_port)
printf '%s\n' process.roles=broker node.id=0 controller.quorum.voters=1@127.0.0.1:1 controller.listener.names=CONTROLLER \
  "listeners=PLAINTEXT://$BOOTSTRAP" listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT "log.dirs=$work/data" >"$work/server.properties"
does tool random-uuid
says '^[A-Za-z0-9_-]{22}$'
does tool format --cluster-id "$said" --config "$work/server.properties"
says "Formatting (metadata directory )?$work/data"
starts "$KAAS" --config "$work/server.properties"
soon "$KAAS" produce --bootstrap-server "$BOOTSTRAP" --topic "$me" --timeout 1s hello
does reads "$me" 1
