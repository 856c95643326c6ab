#!/usr/bin/env bash
# shows the features of the cluster, upgrades to the level that it has, and lowers and raises the format level of kaas
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

does ask describe
says 'Feature: metadata.version'
does ask upgrade --metadata 3.7
says 'metadata.version was upgraded to 19'
refuses ask upgrade --feature "$me=7"
says "Could not upgrade $me to 7"
[[ ${KAAS_TEST_BROKER:-kaas} == kaas ]] || exit 0

does ask downgrade --feature kaas.format.level=1 --dry-run
says 'kaas.format.level can be downgraded to 1'
does ask describe
says 'Feature: kaas.format.level\s+SupportedMinVersion: 1\s+SupportedMaxVersion: 2\s+FinalizedVersionLevel: 2'
does ask downgrade --feature kaas.format.level=1
says 'kaas.format.level was downgraded to 1'
does ask describe
says 'Feature: kaas.format.level\s.*FinalizedVersionLevel: 1'
does ask upgrade --feature kaas.format.level=2
says 'kaas.format.level was upgraded to 2'
