#!/usr/bin/env bash
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

skip "kaas has no ZooKeeper"
