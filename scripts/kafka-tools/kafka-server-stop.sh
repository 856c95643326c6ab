#!/usr/bin/env bash
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

skip "it ends Java processes of Apache's broker; kaas ends with SIGTERM"
