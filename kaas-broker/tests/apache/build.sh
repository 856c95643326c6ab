#!/usr/bin/env bash
# build.sh DIRECTORY: compiles the adapter against the jars in DIRECTORY/libraries, patches Kafka's
# test helpers, and lists the tests.
set -euo pipefail
shopt -s globstar
here=$(cd "$(dirname "$0")" && pwd)
cd "$1"
rm -rf classes
# The two excluded warnings are about the manifests and annotations of the downloaded jars.
javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC --release 17 -proc:none -Xlint:all,-path,-classfile -Werror \
  -cp 'libraries/*' -d classes "$here"/src/**/*.java
java @"$here/jvm.options" -cp 'classes:libraries/*' rs.kaas.apache.patch.Patcher classes
cp -R "$here/resources/." classes/
java @"$here/jvm.options" -cp 'classes:libraries/*' rs.kaas.apache.runner.Catalog libraries tests.txt
