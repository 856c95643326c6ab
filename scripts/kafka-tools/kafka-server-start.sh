#!/usr/bin/env bash
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

skip "it starts Apache's broker; kaas --config server.properties starts kaas with the same file"
