#!/usr/bin/env bash
# runs a small benchmark of a producer, as Apache's tests do
# existing cluster: it starts an agent with an open REST port
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"
needs_jar trogdor

port=$(free_port)
echo "{\"platform\": \"org.apache.kafka.trogdor.basic.BasicPlatform\", \"nodes\": {\"here\": {\"hostname\": \"127.0.0.1\", \"trogdor.agent.port\": $port}}}" >"$work/agent"
cat >"$work/task" <<JSON
{"class": "org.apache.kafka.trogdor.workload.ProduceBenchSpec", "durationMs": 30000, "producerNode": "here", "bootstrapServers": "$BOOTSTRAP",
 "targetMessagesPerSec": 1000, "maxMessages": 500, "activeTopics": {"$me": {"numPartitions": 1, "replicationFactor": 1}}}
JSON
starts tool --agent.config "$work/agent" --node-name here --exec "$work/task"
soon grep -E '"totalSent" ?: ?500' "$work/started"
does reads "$me" 500
