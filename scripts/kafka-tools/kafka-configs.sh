#!/usr/bin/env bash
# sets, shows and deletes settings of topics, groups, brokers and loggers, quotas, and a password that is then good for a login
# existing cluster: yes
# shellcheck source=scripts/kafka-tools/steps.sh
source "${0%/*}/steps.sh"

partitions "$me" 1
does ask --alter --entity-type topics --entity-name "$me" --add-config 'retention.ms=123456,cleanup.policy=[compact,delete]'
says "Completed updating config for topic $me"
does ask --describe --entity-type topics --entity-name "$me"
says 'retention.ms=123456 ' 'cleanup.policy=compact,delete '
does ask --alter --entity-type topics --entity-name "$me" --delete-config retention.ms
does ask --describe --entity-type topics --entity-name "$me"
hides 'retention.ms='
refuses ask --alter --entity-type topics --entity-name "$me" --add-config retention.ms=soon
says 'retention.ms'

if consumer_protocol; then
  undo=(ask --alter --entity-type groups --entity-name "$me" --delete-config consumer.session.timeout.ms) # a group's settings outlive it
  does ask --alter --entity-type groups --entity-name "$me" --add-config consumer.session.timeout.ms=50000
  says "Completed updating config for group $me"
  does ask --describe --entity-type groups --entity-name "$me"
  says 'consumer.session.timeout.ms=50000 .*DYNAMIC_GROUP_CONFIG'
  refuses ask --alter --entity-type groups --entity-name "$me" --add-config consumer.session.timeout.ms=1
  says 'InvalidConfigurationException.*consumer.session.timeout.ms'
  does "${undo[@]}"
  undo=()
  does ask --describe --entity-type groups --entity-name "$me"
  hides 'consumer.session.timeout.ms='
fi

test_broker "settings of brokers and loggers, quotas and passwords, which are cluster-wide" || exit 0
does ask --alter --entity-type brokers --entity-name 0 --add-config max.connections=5000
says 'Completed updating config for broker 0'
does ask --alter --entity-type brokers --entity-default --add-config log.cleaner.threads=2
does ask --describe --entity-type brokers --entity-name 0
says 'max.connections=5000 .*DYNAMIC_BROKER_CONFIG:max.connections=5000'
does ask --describe --entity-type brokers --entity-default
says 'log.cleaner.threads=2 .*DYNAMIC_DEFAULT_BROKER_CONFIG:log.cleaner.threads=2'
does ask --alter --entity-type brokers --entity-name 0 --delete-config max.connections
does ask --alter --entity-type brokers --entity-default --delete-config log.cleaner.threads

does ask --alter --entity-type broker-loggers --entity-name 0 --add-config root=WARN
does ask --describe --entity-type broker-loggers --entity-name 0
says 'root=WARN '
does ask --alter --entity-type broker-loggers --entity-name 0 --add-config root=INFO

does ask --alter --entity-type users --entity-name "$me" --entity-type clients --entity-name reports --add-config producer_byte_rate=1048576
does ask --describe --entity-type users --entity-name "$me" --entity-type clients --entity-name reports
says "Quota configs for user-principal '$me', client-id 'reports' are producer_byte_rate=1048576.0"
does ask --alter --entity-type users --entity-name "$me" --entity-type clients --entity-name reports --delete-config producer_byte_rate

does tool --bootstrap-server "$SECURED" --alter --entity-type users --entity-name "$me" --add-config 'SCRAM-SHA-256=[iterations=8192,password=secret]'
does tool --bootstrap-server "$SECURED" --describe --entity-type users --entity-name "$me"
says "SCRAM credential configs for user-principal '$me' are SCRAM-SHA-256=iterations=8192"
cat >"$work/login" <<CONFIG
security.protocol=SASL_PLAINTEXT
sasl.mechanism=SCRAM-SHA-256
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="$me" password="secret";
CONFIG
refuses kafka kafka-topics --bootstrap-server "$LOGIN" --command-config "$work/login" --create --topic "$me"
says TopicAuthorizationException # who is not logged in would not get that far
