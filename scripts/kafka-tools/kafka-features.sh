#!/usr/bin/env bash
# shows the features of the cluster; the format level of kaas cannot be lowered
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

does ask describe
says 'Feature: metadata.version'
test_broker "upgrade and downgrade, which change the cluster's features" || exit 0
refuses ask upgrade --feature "$me=7"
says "Could not upgrade $me to 7"
[[ $TARGET == kaas ]] || exit 0

does ask upgrade --metadata 3.7
says 'metadata.version was upgraded to 19'
does ask describe
says 'Feature: kaas.format.level\s+SupportedMinVersion: 5\s+SupportedMaxVersion: 5\s+FinalizedVersionLevel: 5'
# Features whose lowest version is 0 are listed from ApiVersions v4 on.
((major < 4)) || says 'Feature: group.version\s.*FinalizedVersionLevel: 1' 'Feature: transaction.version\s.*FinalizedVersionLevel: 2' \
  'Feature: share.version\s.*FinalizedVersionLevel: 2' 'Feature: streams.version\s.*FinalizedVersionLevel: 1'
refuses ask downgrade --feature kaas.format.level=1
says 'only at format level 5'
