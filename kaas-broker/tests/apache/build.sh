#!/usr/bin/env bash
# build.sh DIRECTORY: compiles the adapter against the jars in DIRECTORY/libraries, patches Kafka's
# test helpers, and lists the tests.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/require-bash.sh" 4.4
shopt -s globstar
here=$(cd "$(dirname "$0")" && pwd)
cd "$1"
new=4.4.0 old=4.3.1
rm -rf classes patched tests.txt
# The two excluded warnings are about the manifests and annotations of the downloaded jars.
javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC --release 17 -proc:none -Xlint:all,-path,-classfile -Werror \
  -cp "libraries/*:libraries/$new/*" -d classes "$here"/src/**/*.java
java @"$here/jvm.options" -cp "classes:libraries/*:libraries/$new/*" rs.kaas.apache.patch.Patcher \
  libraries "patched/$old" "libraries/$new" "patched/$new"
cp -R "$here/resources/." classes/

# list RELEASE JAR_OR_CLASS...
list() {
  java @"$here/jvm.options" -cp "patched/$1:classes:libraries/$1/*:libraries/*" rs.kaas.apache.runner.Catalog tests.part "$@"
}
: >tests.part
list "$new" "libraries/$new"/kafka{_2.13,-server,-storage,-tools}-test.jar
# The new release has moved tests of these three classes to the integration tests of the clients.
list "$old" libraries/kafka-{clients,streams}-integration-tests-test.jar \
  kafka.admin.AddPartitionsTest kafka.api.PlaintextAdminIntegrationTest kafka.server.CreateTopicsRequestTest
mv tests.part tests.txt
