#!/usr/bin/env bash
# shows the features of the cluster; on a cluster of its own, also lowers and raises the format level
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

does ask describe
says 'Feature: metadata.version'
test_broker "upgrade and downgrade, which change the cluster's features" || exit 0
refuses ask upgrade --feature "$me=7"
says "Could not upgrade $me to 7"
[[ $TARGET == kaas ]] || exit 0

# A broker of its own: the other scripts need the highest format level.
BOOTSTRAP=127.0.0.1:$(free_port)
starts "$KAAS" --data-dir "$work/data" --listeners "PLAINTEXT://$BOOTSTRAP" --health-addr off
soon "$KAAS" produce --bootstrap-server "$BOOTSTRAP" --topic "$me" --timeout 1s hello
does ask upgrade --metadata 3.7
says 'metadata.version was upgraded to 19'
does ask downgrade --feature kaas.format.level=1 --dry-run
says 'kaas.format.level can be downgraded to 1'
does ask describe
says 'Feature: kaas.format.level\s+SupportedMinVersion: 1\s+SupportedMaxVersion: 5\s+FinalizedVersionLevel: 5'
# Features whose lowest version is 0 are listed from ApiVersions v4 on.
((major < 4)) || says 'Feature: group.version\s.*FinalizedVersionLevel: 1' 'Feature: transaction.version\s.*FinalizedVersionLevel: 2' \
  'Feature: share.version\s.*FinalizedVersionLevel: 2' 'Feature: streams.version\s.*FinalizedVersionLevel: 1'
does ask downgrade --feature kaas.format.level=1
says 'kaas.format.level was downgraded to 1'
does ask describe
says 'Feature: kaas.format.level\s.*FinalizedVersionLevel: 1'
hides 'Feature: (group|share|streams|transaction).version\s.*FinalizedVersionLevel: [1-9]'
does ask upgrade --feature kaas.format.level=5
says 'kaas.format.level was upgraded to 5'
