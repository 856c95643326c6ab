#!/usr/bin/env bash
# writes 300 records and tells of each that it has arrived
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

auto_created "$me"
does ask --topic "$me" --max-messages 300 --acks -1
says '"name":"producer_send_success".*"offset":299[,}]' '"name":"tool_data".*"acked":300'
